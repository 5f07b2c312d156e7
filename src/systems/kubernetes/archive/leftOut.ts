/** Where a filer shows its snapshots, at the top of a claim. */
export const FILER_FOLDER = '.snapshot';
export const FILER_PATTERN = `/${FILER_FOLDER}`;

/** Leaves out comments, and the exceptions that begin with `!`. */
export const isExcluding = (pattern: string): boolean => !/^[!#]/.test(pattern);
