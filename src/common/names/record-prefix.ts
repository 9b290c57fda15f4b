/** How the saved value of a schedule begins, and also that of its controls. */
export const RECORD_PREFIX = '["schedule';
