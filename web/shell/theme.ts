type Theme = 'light' | 'dark';

const KEY = 'bellwether-theme';
const { dataset } = document.documentElement;

/** A browser that blocks cookies throws at any use of its storage. The theme then lasts until a reload. */
function withStorage<T>(use: (storage: Storage) => T): T | null {
  try {
    return use(localStorage);
  } catch {
    return null;
  }
}

/** Applies the theme that the user chose on an earlier visit, if any. */
export function restoreTheme(): void {
  const theme = withStorage((storage) => storage.getItem(KEY));
  if (theme === 'light' || theme === 'dark') dataset['theme'] = theme;
}

export function chooseTheme(theme: Theme): void {
  dataset['theme'] = theme;
  withStorage((storage) => storage.setItem(KEY, theme));
}
