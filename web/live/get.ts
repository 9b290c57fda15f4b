/**
 * Reads JSON from the page's server. Only silence ends the wait: with a limit on the whole answer,
 * a long one would never get through a slow link.
 *
 * @returns Undefined after any failure.
 */
export async function get<T>(path: string, silenceMs: number): Promise<T | undefined> {
  const silence = new AbortController();
  const heard = async <Part>(part: Promise<Part>): Promise<Part> => {
    const timer = setTimeout(() => silence.abort(), silenceMs);
    return part.finally(() => clearTimeout(timer));
  };
  try {
    const { ok, body } = await heard(fetch(path, { signal: silence.signal }));
    if (!ok || body === null) return undefined;
    const [reader, decoder] = [body.getReader(), new TextDecoder()];
    for (let text = ''; ;) {
      const { done, value } = await heard(reader.read());
      if (done) return JSON.parse(text) as T;
      text += decoder.decode(value, { stream: true });
    }
  } catch {
    return undefined;
  }
}
