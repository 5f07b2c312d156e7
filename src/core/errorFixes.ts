import type { ErrorInfo } from './errors';

/** Returns the action that shows why a cluster or its backups can't be read. */
export function explainFix(code: string) {
  return code === 'config.secretMissing' ? 'enterMissingSecret' : 'explain';
}

/** The server may have done the work, or may still do it. */
export const isResultUnknown = ({ fix }: ErrorInfo): boolean => fix === 'showActivity';

/** The cluster has, or may have, the restored state. The user must check that first. */
export const mayBeRestored = ({ fix }: ErrorInfo): boolean => fix === 'planRestore';
