import { FIXES_OF_EARLIER_RELEASES } from './earlierErrorFixes';
import type { ErrorInfo } from './errors';
import type { FixType } from './fixAction';

type ErrorWithFix = Pick<ErrorInfo, 'code' | 'fix'>;

/** Returns the action that helps with an error, whatever its next step says. */
export function fixForError({ code, fix }: ErrorWithFix): FixType | undefined {
  if (fix !== undefined) return fix;
  return FIXES_OF_EARLIER_RELEASES.find(([, codes]) => codes.includes(code))?.[0];
}

/** Returns the action that shows why a cluster or its backups can't be read. */
export function explainFix(code: string) {
  return code === 'config.secretMissing' ? 'enterMissingSecret' : 'explain';
}

/** The server may have done the work, or may still do it. */
export const isResultUnknown = (error: ErrorWithFix): boolean =>
  fixForError(error) === 'showActivity';

/** The cluster has, or may have, the restored state. The user must check that first. */
export const mayBeRestored = (error: ErrorWithFix): boolean => fixForError(error) === 'planRestore';
