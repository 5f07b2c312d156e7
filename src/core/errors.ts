import { defined } from './defined';
import type { ChangeResult } from './model';

/**
 * What a failure means to the caller: `failed` something broke, `refused` a check said no and nothing
 * was changed, `usage` the request itself is wrong, `cancelled` the person stopped it.
 * The command line's exit codes follow from it.
 */
export type ErrorCategory = 'failed' | 'refused' | 'usage' | 'cancelled';

/** An error as plain data: what crosses processes, goes into journals and to `--json`. */
export interface ErrorInfo {
  /** Stable, `area.reason`; documented in docs/reference/errors.md. */
  code: string;
  category: ErrorCategory;
  /** What failed, where and why, in one or two sentences. Holds no secret. */
  message: string;
  /** What the person can do now. */
  next: string;
  /** For the log channel only: causes, stacks, raw replies (masked). */
  detail?: string;
  /** What became of each change of a restore that did not come to its end. */
  changes?: ChangeResult[];
}

/** The one error class of the project. Tell them apart by `code`, never by `instanceof` across processes. */
export class ClusterBackupError extends Error {
  readonly code: string;
  readonly category: ErrorCategory;
  readonly next: string;
  readonly changes: ChangeResult[] | undefined;

  constructor(info: Omit<ErrorInfo, 'detail'>, options?: { cause?: unknown }) {
    super(info.message, options);
    this.name = 'ClusterBackupError';
    this.code = info.code;
    this.category = info.category;
    this.next = info.next;
    this.changes = info.changes;
  }
}

interface ErrorKind {
  category: ErrorCategory;
  /** The default next step; the place that throws may give a better one. */
  next: string;
}

export interface ErrorOccurrence {
  /** What failed, where and why: a whole sentence. */
  message: string;
  next?: string;
  cause?: unknown;
  changes?: ChangeResult[];
}

export type ErrorTable<K extends string> = Readonly<
  Record<K, (occurrence: ErrorOccurrence) => ClusterBackupError>
> & { readonly codes: readonly string[] };

/**
 * Declares the errors of one area, so that each has a stable code and a next step. The comment before each says what
 * happened: `npm run docs` takes it into the reference.
 *
 * @param area first part of the code, e.g. `consul`
 * @param kinds reason → category and default next step
 */
export function errorTable<K extends string>(
  area: string,
  kinds: Record<K, ErrorKind>,
): ErrorTable<K> {
  const entries = Object.entries<ErrorKind>(kinds).map(([reason, kind]) => [
    reason,
    ({ message, next, cause, changes }: ErrorOccurrence) =>
      new ClusterBackupError(
        {
          code: `${area}.${reason}`,
          category: kind.category,
          message,
          next: next ?? kind.next,
          ...defined({ changes }),
        },
        cause === undefined ? undefined : { cause },
      ),
  ]);
  const table: unknown = Object.assign(Object.fromEntries(entries), {
    codes: Object.keys(kinds).map((reason) => `${area}.${reason}`),
  });
  return table as ErrorTable<K>;
}

/** What any system and any command may meet. */
export const coreErrors = errorTable('core', {
  /** A person or a signal stopped it. */
  cancelled: {
    category: 'cancelled',
    next: 'Unfinished work was discarded. Start again when you are ready.',
  },
  /** Something that nobody foresaw, most likely a mistake in this program. */
  unexpected: {
    category: 'failed',
    next: 'See the log for details. If it happens again, report it and attach the log.',
  },
  /** The label can't be used. */
  badLabel: {
    category: 'usage',
    next: 'Use 3 to 25 characters of A-Z a-z 0-9 _ . - that do not start with "..".',
  },
  /** No vault holds a backup of that name, or it was deleted meanwhile. */
  unknownBackup: { category: 'usage', next: 'List the backups and choose one of them.' },
  /** The configuration file has no cluster of that name. */
  unknownCluster: {
    category: 'usage',
    next: 'Use the name of a cluster in cluster-backup.jsonc, or use another file with --config.',
  },
  /** The cluster's `system` is not known to this version. */
  unknownSystem: { category: 'usage', next: 'Use a cluster type that this version supports.' },
  /** The system can't do this, e.g. it has no such backup mode. */
  unsupported: { category: 'usage', next: 'Use a cluster type or backup mode that supports this.' },
  /** A part of the backup may only be stored encrypted, and the cluster's backups are not. */
  needsEncryption: {
    category: 'refused',
    next: 'Turn encryption on for this cluster, then back up again.',
  },
  /** Between plan and restore the backup's bytes changed, or the plan is for another cluster. Nothing was restored. */
  planChanged: { category: 'refused', next: 'Check the new plan and confirm again.' },
  /** The backup, or the private key for it, is locked with a passphrase and none was given. */
  needsPassphrase: {
    category: 'refused',
    next: 'Enter the passphrase of this backup when asked, or set it in the configuration or with --passphrase-env.',
  },
  /**
   * The backup is encrypted for OpenPGP keys, and none of the private keys given is one of them. The message names the
   * key ids.
   */
  needsKey: {
    category: 'refused',
    next: 'Set the private key of a recipient: `privateKeyFile` in the configuration, or --private-key.',
  },
  /**
   * The restore plan has a blocker: the backup is damaged, the cluster has no leader or can't read what is in the
   * backup. Nothing was changed.
   */
  notRestorable: {
    category: 'refused',
    next: 'Check the blockers in the plan. Then choose another backup, or fix the cluster.',
  },
  /**
   * A backup on the platform can't be deleted now, e.g. while it is being made or restored from. Nothing was changed.
   */
  notRemovable: {
    category: 'refused',
    next: 'First resolve the blockers in the plan, or keep the backup.',
  },
  /**
   * A scheduled backup was not begun: something stops it, or it would take something away that a person has to agree to
   * first. Nothing was changed.
   */
  backupBlocked: {
    category: 'refused',
    next: 'Fix the problem in the message. The next run tries again.',
  },
  /**
   * Backups would go by the policy, and a guard keeps them all for now, e.g. because the newest one was never verified.
   * Nothing was deleted.
   */
  pruneStopped: {
    category: 'refused',
    next: 'Follow the advice in the prune plan, e.g. verify the newest backup.',
  },
  /**
   * How long backups are kept can't be set so: a schedule or a limit makes no sense, nothing would change, or the
   * platform does not let it be changed. Nothing was sent.
   */
  badRetention: { category: 'refused', next: 'Correct the value in the message, then try again.' },
  /**
   * A restore object by object did not get to its end; the message says what was done, what failed and what was not
   * reached.
   */
  restoreIncomplete: {
    category: 'failed',
    next: 'Fix the problem in the message, then restore again. Only the missing parts are restored.',
  },
  /**
   * The cluster took the restore, and does not hold what the backup holds. What applications have written since is told
   * apart, and is no such difference.
   */
  checkAfterRestore: {
    category: 'failed',
    next: 'Check the differences, then restore again, or restore the safety backup.',
  },
});

/** True for our own errors, also for one that was loaded twice through bundles. */
export function isClusterBackupError(error: unknown): error is ClusterBackupError {
  return error instanceof Error && error.name === 'ClusterBackupError' && 'code' in error;
}

/** True when the person cancelled, however the platform words it. */
export function isCancellation(error: unknown): boolean {
  if (isClusterBackupError(error)) return error.category === 'cancelled';
  return error instanceof Error && (error.name === 'AbortError' || error.name === 'Canceled');
}

/** Whether it is one of our errors, with this code or a matching one. */
export function hasCode(error: unknown, code: string | RegExp): boolean {
  if (!isClusterBackupError(error)) return false;
  return typeof code === 'string' ? error.code === code : code.test(error.code);
}

/** The message of any thrown value. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** For `catch`: turns a failure into a value. A cancellation is thrown again. */
export function unlessCancelled<T>(fallback: (message: string) => T): (error: unknown) => T {
  return (error) => {
    if (isCancellation(error)) throw error;
    return fallback(messageOf(error));
  };
}

/** The same failure, with the same code, and another message or next step. */
export function reworded(
  cause: unknown,
  change: (info: ErrorInfo) => { message?: string; next?: string },
): ClusterBackupError {
  const info = toErrorInfo(cause);
  return new ClusterBackupError({ ...info, ...change(info) }, { cause });
}

/** Any thrown value as plain data. Unknown errors become `core.unexpected`, with the story in `detail`. */
export function toErrorInfo(error: unknown): ErrorInfo {
  if (isCancellation(error) && !isClusterBackupError(error)) {
    return toErrorInfo(coreErrors.cancelled({ message: 'Cancelled.' }));
  }
  if (isClusterBackupError(error)) {
    const { code, category, message, next, changes } = error;
    return { code, category, message, next, detail: story(error), ...defined({ changes }) };
  }
  return {
    ...toErrorInfo(coreErrors.unexpected({ message: `Unexpected error: ${messageOf(error)}.` })),
    detail: story(error),
  };
}

/** The way back from `toErrorInfo`, in the other process. */
export function fromErrorInfo(info: ErrorInfo): ClusterBackupError {
  const cause = info.detail === undefined ? undefined : { cause: info.detail };
  return new ClusterBackupError(info, cause);
}

/** Exit code of the command line for an error's category. */
export function exitCode(category: ErrorCategory): number {
  return { failed: 1, usage: 2, refused: 3, cancelled: 130 }[category];
}

/** Throws `core.cancelled` once the signal is aborted. */
export function throwIfCancelled(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw coreErrors.cancelled({ message: 'Cancelled.' });
}

function story(error: unknown): string {
  const lines: string[] = [];
  for (let e: unknown = error, depth = 0; e !== undefined && depth < 8; depth++) {
    lines.push(
      e instanceof Error ? (e.stack ?? e.message) : typeof e === 'string' ? e : JSON.stringify(e),
    );
    e = e instanceof Error ? e.cause : undefined;
  }
  return lines.join('\ncaused by: ');
}
