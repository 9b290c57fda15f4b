import {
  Check,
  CircleCheck,
  Copy,
  Info,
  type LucideIcon,
  OctagonAlert,
  TriangleAlert,
} from 'lucide-preact';
import type { ComponentChildren, JSX } from 'preact';
import { useId, useState } from 'preact/hooks';

export type Tone = 'good' | 'warn' | 'bad' | 'plain';

interface ButtonProps {
  readonly icon?: LucideIcon;
  /** The name of a button without text, or a fuller name than its text. */
  readonly label?: string;
  readonly isPrimary?: boolean;
  readonly isPressed?: boolean;
  readonly isDisabled?: boolean;
  readonly onClick: (event: MouseEvent) => void;
  readonly children?: ComponentChildren;
}

export function Button({ icon: Icon, label, children, ...props }: ButtonProps): JSX.Element {
  const shape = children === undefined ? ' icon-only' : '';
  return (
    <button
      type="button"
      class={`button${shape}${props.isPrimary === true ? ' primary' : ''}`}
      title={label}
      aria-label={label}
      aria-pressed={props.isPressed}
      disabled={props.isDisabled}
      onClick={props.onClick}
    >
      {Icon && <Icon size={15} aria-hidden="true" />}
      {children}
    </button>
  );
}

interface CardProps {
  readonly title: string;
  /** Controls at the right of the title. */
  readonly actions?: ComponentChildren;
  readonly children: ComponentChildren;
}

export function Card({ title, actions, children }: CardProps): JSX.Element {
  const id = useId();
  return (
    <section class="card" aria-labelledby={id}>
      <header class="row">
        <h2 id={id}>{title}</h2>
        {actions && <div class="row">{actions}</div>}
      </header>
      {children}
    </section>
  );
}

/** What is wider than its card scrolls sideways, also by the keyboard. */
export function Scrolls({
  name,
  children,
}: {
  readonly name: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <div class="scrolls" role="group" aria-label={name} tabIndex={0}>
      {children}
    </div>
  );
}

/** Text in which backticks mark code. */
export function WithCode({ text }: { readonly text: string }): JSX.Element {
  return <>{text.split('`').map((part, i) => (i % 2 === 0 ? part : <code>{part}</code>))}</>;
}

export interface Stat {
  readonly label: string;
  readonly value: string;
  readonly detail?: string;
  readonly tone?: Tone;
}

export function Stats({ stats }: { readonly stats: readonly Stat[] }): JSX.Element {
  return (
    <dl class="stats">
      {stats.map(({ label, value, detail, tone }) => (
        <div key={label} class={tone && `tone-${tone}`}>
          <dt>{label}</dt>
          <dd class="value">{value}</dd>
          {detail !== undefined && <dd class="detail">{detail}</dd>}
        </div>
      ))}
    </dl>
  );
}

interface TonedProps {
  readonly tone: Tone;
  readonly children: ComponentChildren;
}

export function Badge({ tone, children }: TonedProps): JSX.Element {
  return <span class={`badge tone-${tone}`}>{children}</span>;
}

const BANNER_ICONS = { good: CircleCheck, warn: TriangleAlert, bad: OctagonAlert, plain: Info };

export function Banner({ tone, children }: TonedProps): JSX.Element {
  const Icon = BANNER_ICONS[tone];
  return (
    <div class={`banner tone-${tone}`} role={tone === 'bad' ? 'alert' : 'status'}>
      <Icon size={19} aria-hidden="true" />
      <div>{children}</div>
    </div>
  );
}

/** A line for the shell, with a button that copies it. */
export function Command({ text }: { readonly text: string }): JSX.Element {
  const [copied, setCopied] = useState('');
  const id = useId();
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text);
      setCopied(text);
    } catch {
      // The browser refuses the clipboard, so the user has to copy the selection.
      getSelection()?.selectAllChildren(document.getElementById(id)!);
    }
  };
  return (
    <div class="row command">
      <code id={id}>{text}</code>
      <Button icon={copied === text ? Check : Copy} label="Copy" onClick={() => void copy()} />
    </div>
  );
}
