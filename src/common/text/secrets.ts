/*
 * Hides credentials in text that anybody may read. The text may come from a stranger's server, so
 * each pattern begins with a fixed word, and either consumes what it scans or scans a bounded part.
 * That keeps the time linear. Masked text may be masked again.
 */

const AFTER_SCHEME = /:\/\/((?:(?!:\/\/)\S)*)/g;
/** Length from which a URL is masked even without an `@`, which may have been cut off. */
const CUT_URL_MIN = 2_000;
/** Matches `host:port/…@` where the `@` is in an email address or a package's scope. */
const PORT_AND_PATH = /^[^:@]{1,255}:\d{1,5}\/(?:[^@]{0,500}(?:\/|\?[^@]{0,200}))?@/;
/**
 * Length from which a URL's user is masked too. Some services take a token as the user, with any
 * password.
 */
const TOKEN_AS_USER_MIN = 16;

const NAME =
  '(?:pass(?:word|wd|phrase)|[_"-]pass|pwd|key_base|secret|token|signature|credentials?|session_?id|(?:api|access|account|app|auth|encryption|signing|master|functions|license|private|secret|subscription)[_-]?key)';
const QUOTE = String.raw`\\?["']`;
const WORD = String.raw`[^\s"'\\]+`;
/**
 * A lookahead that spares a short word after a bare colon or `Bearer`. Such a word is probably
 * prose, as in "bad token: expired".
 */
const NO_PROSE = String.raw`(?![a-z]{1,15}[.,:;)]?(?:\s|$)|\W(?:\s|$))`;
/** Words that begin a complaint about a secret, as in "password: required". They stay visible. */
const COMPLAINT = String.raw`(?:required|invalid|expected|too|must|no|not|missing|permission|string|[45]\d\d)(?:[\s;]|$)`;
const ASSIGNS = `(?:${QUOTE})? ?(?:=>|[:=]) ?(?:\\[ ?)?`;

/** What comes before a secret, and the secret. */
const SECRETS = [
  // In JSON within JSON, an escaped quote ends the value.
  [`(?:${NAME}|authorization|cookie)${ASSIGNS}\\\\"`, String.raw`(?:\\{3}"|\\(?!")|[^"\\])+`],
  [`(?:${NAME}|authorization|cookie)${ASSIGNS}"`, String.raw`(?:\\.|[^"\\])+`],
  [`(?:${NAME}|authorization|cookie)${ASSIGNS}'`, `[^']+`],
  ['authorization[:=] ?(?:basic|bearer|token|bot|api-?key) ', WORD],
  [
    'authorization[:=] ?',
    String.raw`(?![\w-]{1,20} \*{3})(?:[\w-]{1,20} )?${WORD}(?:"[^"\s]{1,500}"(?:, ?\w{1,40}=)?)*`,
  ],
  ['bearer ', NO_PROSE + WORD],
  ['cookie: ?', `${WORD}(?:(?<=;) ${WORD})*`],
  [`(?:${NAME}|_key)=`, String.raw`(?!${QUOTE})[^\s&;]+`],
  ['[?&](?:key|sig|code|auth|jwt|pass|sid|session|appid)=', String.raw`[^\s&"']+`],
  [`(?:-${NAME}|api[_-]?key|password): ?`, `(?!${COMPLAINT})${WORD}`],
  [`${NAME}(?:: ?| = )`, `(?!${COMPLAINT})${NO_PROSE}${WORD}`],
  [` --[a-z-]{0,20}${NAME} ["']?`, `(?!-)${WORD}`],
  [String.raw` (?:-u ?|--user[ =])["']?[^\s:]{0,64}:`, `(?!//)${WORD}`],
  [String.raw`(?:mysql|mariadb)[^|;]{0,200}? -p(?![\s\d]\d{0,4}\b)["']?`, WORD],
  [
    String.raw`(?:redis-cli[^|;]{0,200}? -a|(?:sshpass|mongo|mosquitto_)[^|;]{0,200}? -p(?! \d{1,5}\b)) ["']?`,
    WORD,
  ],
  [':', String.raw`[^\s:@]{1,100}(?=@(?:tcp|unix)\()`],
  [String.raw`(?:/bot\d{1,20}:|hooks\.slack\.com/services/|/api/webhooks/)`, String.raw`[\w/-]+`],
  ['BEGIN [a-z ]{0,12}PRIVATE KEY-----', '[^-]+'],
];
let patterns: readonly RegExp[] | undefined;

/**
 * Each URL and each match of `SECRETS` contains one of these. What a healthy node notes about its
 * members does not, and so it never compiles the patterns, which is a large part of a start.
 */
const HINT = /[=@/]| -|pass|pwd|key|secret|token|signature|credential|session|auth|cookie|bearer/i;

/**
 * Masks the credentials in a URL without its scheme. It masks up to the last `@`, because people
 * leave `@` and `/` in a password unescaped.
 */
function withoutUser(url: string): string {
  const [user] = /^[^:/?#]*/.exec(url)!;
  if (url[user.length] !== ':' || (user.includes('@') && !url.includes('@', user.length)))
    return user.includes('@') ? `***${url.slice(user.lastIndexOf('@'))}` : url;
  if (PORT_AND_PATH.test(url)) return url;
  const at = url.lastIndexOf('@');
  if (at < 0 && url.length < CUT_URL_MIN) return url;
  const isToken = user.length >= TOKEN_AS_USER_MIN || at === user.length + 1;
  return `${isToken ? '***' : user}:***${at < 0 ? '@' : url.slice(at)}`;
}

/** Replaces the passwords and tokens of URLs, headers, JSON and command lines with `***`. */
export function withoutSecrets(line: string): string {
  if (!HINT.test(line)) return line;
  patterns ??= SECRETS.map(
    ([before, secret]) => new RegExp(`(${before})(?!\\*{3})${secret}`, 'gi'),
  );
  return patterns.reduce(
    (text, secret) => text.replace(secret, '$1***'),
    line.replace(AFTER_SCHEME, (_, url: string) => `://${withoutUser(url)}`),
  );
}
