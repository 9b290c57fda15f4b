/** @returns Null if the text is not JSON. */
export function parseJson(text: string): unknown {
  // An exception is slow, and a status report reads the empty controls of thousands of schedules.
  if (text === '') return null;
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

/** A text with a `%` that was not encoded stays as it is. */
export function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
