import { Bell, Moon, Sun } from 'lucide-preact';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { chooseTheme } from './theme.ts';
import { Button } from './widgets.tsx';

interface ShellProps {
  /** The name of the view, beside the logo. */
  readonly view: string;
  /** What the view shows, for the browser's tab. */
  readonly subject?: string;
  /** Controls at the right of the top bar. */
  readonly actions?: ComponentChildren;
  readonly children: ComponentChildren;
}

/** The frame of every view. */
export function Shell({ view, subject, actions, children }: ShellProps): JSX.Element {
  useEffect(() => {
    document.title = `${subject === undefined ? '' : `${subject} · `}Bellwether ${view}`;
  }, [view, subject]);
  return (
    <>
      <header class="top">
        <div class="row">
          <div class="brand">
            <span class="logo">
              <Bell size={16} aria-hidden="true" />
            </span>
            Bellwether <span class="view">{view}</span>
          </div>
          <div class="row actions">
            {actions}
            <ThemeButton />
          </div>
        </div>
      </header>
      <main>{children}</main>
    </>
  );
}

/** The page follows the system's theme until this button is used. */
function ThemeButton(): JSX.Element {
  const [chosen, choose] = useState(document.documentElement.dataset['theme']);
  const isDark =
    chosen === undefined ? matchMedia('(prefers-color-scheme: dark)').matches : chosen === 'dark';
  const other = isDark ? 'light' : 'dark';
  const change = (): void => {
    chooseTheme(other);
    choose(other);
  };
  return <Button icon={isDark ? Sun : Moon} label={`Use the ${other} theme`} onClick={change} />;
}
