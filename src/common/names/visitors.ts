/** `bellwether status --join` is a member for a moment, under a name that begins with this. */
export const VISITOR_PREFIX = '~status:';

export const isVisitor = (name: string): boolean => name.startsWith(VISITOR_PREFIX);
