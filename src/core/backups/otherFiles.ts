/** The errors of a checker that say that a file is not a backup. A format names its own `not…`, like `notGzip`. */
const OTHER_FILE_CODES = /^snapshot\.(otherProduct|not[A-Z]\w*)$/;

/** Whether this error code means that a file is not a backup at all. Such a file is never called damaged. */
export function isOtherFileCode(code: string | undefined): boolean {
  return OTHER_FILE_CODES.test(code ?? '');
}

/** Whether this error code means that no checker here is for this file: it is no backup, or has a newer format. */
export function isUnsupportedFileCode(code: string): boolean {
  return isOtherFileCode(code) || code === 'snapshot.unknownFormat';
}
