import {
  adviceOf,
  advise,
  commandPart,
  nextStep,
  type Advice,
  type NextStep,
  perCaller,
} from './advice';
import type { ErrorFix } from './adviceSchema';
import { defined } from './util/defined';
import type { ChangeResult } from './model/changeResult';
import type { UnfinishedRestore } from './model/restoreRecord';

/**
 * What a failure means to the caller, and the source of the exit code. `failed`: something broke. `refused`: a check
 * failed and nothing was changed. `usage`: the request is invalid. `cancelled`: the user stopped it.
 */
export type ErrorCategory = 'failed' | 'refused' | 'usage' | 'cancelled';

/** An error as plain data, for other processes, the activity log and `--json`. */
export interface ErrorInfo extends NextStep {
  /** Stable, `area.reason`; documented in docs/reference/errors.md. */
  code: string;
  category: ErrorCategory;
  /** What failed, where and why, in one or two sentences. Contains no secrets. */
  message: string;
  /** The message without the cluster and its address, for a single line that would cut off the cause. */
  brief?: string;
  /** The action that the error's table declares. */
  fix?: ErrorFix | undefined;
  /** For the log channel only: causes, stacks, raw replies (masked). */
  detail?: string;
  /** The result of each change of a restore that did not finish. */
  changes?: ChangeResult[];
  /** The ID of the safety backup of a restore that did not finish. */
  safetyBackup?: string;
  /** A restore has changed nothing, because objects have changed since its plan. A new plan can follow. */
  isPlanOutdated?: boolean;
  /** What a restore has left half restored or stopped, and the ways out. */
  unfinished?: UnfinishedRestore[];
  /** A server does not respond at all, or has nothing of what it had. Only then is a recovery advised. */
  serverLoss?: 'gone' | 'empty';
}

/**
 * The project's only error class. Distinguish errors by `code`, because `instanceof` does not work across processes.
 */
export class ClusterBackupError extends Error {
  readonly code: string;
  readonly category: ErrorCategory;
  readonly brief: string | undefined;
  readonly next: string;
  readonly advice: Advice | undefined;
  readonly fix: ErrorFix | undefined;
  /** The code that threw gave no next step of its own. */
  readonly hasDefaultNext: boolean;
  readonly changes: ChangeResult[] | undefined;
  readonly safetyBackup: string | undefined;
  readonly isPlanOutdated: boolean | undefined;
  readonly unfinished: UnfinishedRestore[] | undefined;
  readonly serverLoss: ErrorInfo['serverLoss'];

  constructor(
    info: Omit<ErrorInfo, 'detail'>,
    options?: { cause?: unknown; hasDefaultNext?: boolean },
  ) {
    super(info.message, options);
    this.name = 'ClusterBackupError';
    this.code = info.code;
    this.category = info.category;
    this.brief = info.brief;
    this.next = info.next;
    this.advice = info.advice;
    this.fix = info.fix;
    this.hasDefaultNext = options?.hasDefaultNext ?? false;
    this.changes = info.changes;
    this.safetyBackup = info.safetyBackup;
    this.isPlanOutdated = info.isPlanOutdated;
    this.unfinished = info.unfinished;
    this.serverLoss = info.serverLoss;
  }
}

interface ErrorKind {
  category: ErrorCategory;
  /**
   * The action that helps with each error of this code, whatever its next step says. The editor shows it as a button.
   * With `planRestore` or `showActivity`, the work may have been done, so the editor does not offer to try again.
   */
  fix?: ErrorFix;
  /** The default next step. The code that throws may give a better one. */
  next: string | Advice;
}

export interface ErrorOccurrence extends Pick<ErrorInfo, 'serverLoss'> {
  /** What failed, where and why: a whole sentence. */
  message: string;
  brief?: string;
  next?: string | Advice;
  cause?: unknown;
  changes?: ChangeResult[];
}

export type ErrorFactory = (occurrence: ErrorOccurrence) => ClusterBackupError;

export type ErrorTable<K extends string> = Readonly<Record<K, ErrorFactory>> & {
  readonly codes: readonly string[];
};

/**
 * Declares the errors of one area, each with a stable code and a next step. `npm run docs` copies the comment above
 * each error into the reference.
 *
 * @param area the first part of the code, e.g. `consul`
 * @param kinds the category, fix and default next step of each reason
 */
export function errorTable<K extends string>(
  area: string,
  kinds: Record<K, ErrorKind>,
): ErrorTable<K> {
  const entries = Object.entries<ErrorKind>(kinds).map(([reason, kind]) => [
    reason,
    ({ message, brief, next, cause, changes, serverLoss }: ErrorOccurrence) =>
      new ClusterBackupError(
        {
          code: `${area}.${reason}`,
          category: kind.category,
          message,
          ...nextStep(next ?? kind.next),
          ...defined({ fix: kind.fix, brief, changes, serverLoss }),
        },
        { ...defined({ cause }), hasDefaultNext: next === undefined },
      ),
  ]);
  const table: unknown = Object.assign(Object.fromEntries(entries), {
    codes: Object.keys(kinds).map((reason) => `${area}.${reason}`),
  });
  return table as ErrorTable<K>;
}

/** Errors that can occur with any cluster type and any command. */
export const coreErrors = errorTable('core', {
  /** The user or a signal stopped the operation. */
  cancelled: {
    category: 'cancelled',
    next: 'Unfinished work was discarded. Start again when you are ready.',
  },
  /** A step reached a time limit of this program, which can't be configured. Nobody has cancelled it. */
  timeout: {
    category: 'failed',
    next: 'Check the network and the load of the cluster, then try again.',
  },
  /** An unforeseen error, most likely a bug in this program. */
  unexpected: {
    category: 'failed',
    next: 'See the log for details. If it happens again, report it and attach the log.',
  },
  /** The label can't be used. */
  badLabel: {
    category: 'usage',
    next: 'Change the label, or leave it out.',
  },
  /** No backup folder contains a backup with that name, or it was deleted in the meantime. */
  unknownBackup: { category: 'usage', next: 'List the backups and choose one of them.' },
  /** The configuration file has no cluster of that name. */
  unknownCluster: {
    category: 'usage',
    fix: 'openConfiguration',
    next: advise`Use the name of a cluster in cluster-backup.jsonc.${perCaller(' To use another file, add --config.')}`,
  },
  /** The cluster's `system` is not known to this version. */
  unknownSystem: {
    category: 'usage',
    fix: 'openConfiguration',
    next: 'Use a cluster type that this version supports.',
  },
  /** The system can't do this, e.g. it has no such backup mode. */
  unsupported: { category: 'usage', next: 'Use a cluster type or backup mode that supports this.' },
  /** Unencrypted backups would be copied to a bucket or remote, and the configuration has no `encryption`. */
  encryptionUndecided: {
    category: 'refused',
    fix: 'encrypt',
    next: 'Turn encryption on, or set "encryption": "none".',
  },
  /** A part of the backup may only be stored encrypted, and the cluster's backups are not. */
  needsEncryption: {
    category: 'refused',
    fix: 'encrypt',
    next: 'Turn encryption on for this cluster, then back up again.',
  },
  /** The backup changed between the plan and the restore, or the plan is for another cluster. Nothing was restored. */
  planChanged: { category: 'refused', next: 'Check the new plan and confirm again.' },
  /** The connection leads to another cluster than at the previous backup. Nothing was backed up. */
  otherCluster: {
    category: 'refused',
    next: 'Correct the connection, or confirm the new cluster with --new-cluster.',
  },
  /** The backup, or the private key for it, is locked with a passphrase and none was given. */
  needsPassphrase: {
    category: 'refused',
    next: advise`Enter the passphrase of this backup when asked, or set it in the configuration.${perCaller(' You can also use --passphrase-env.')}`,
  },
  /**
   * The backup is encrypted for OpenPGP keys, and none of the given private keys matches. The message names the key
   * IDs.
   */
  needsKey: {
    category: 'refused',
    fix: 'openConfiguration',
    next: advise`Set the private key of a recipient: \`privateKeyFile\` in the configuration.${perCaller(' You can also use --private-key.')}`,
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
   * A scheduled backup was not started: it has a blocker, or it would delete something and needs confirmation. Nothing
   * was changed.
   */
  backupBlocked: {
    category: 'refused',
    next: 'Fix the problem in the message. The next run tries again.',
  },
  /**
   * The policy would delete backups, but a guard keeps them all for now, e.g. because the newest one was never
   * verified. Nothing was deleted.
   */
  pruneStopped: {
    category: 'refused',
    next: 'Follow the advice in the prune plan, e.g. verify the newest backup.',
  },
  /**
   * The retention can't be set: a schedule or a limit is invalid, nothing would change, or the platform does not allow
   * changes. Nothing was sent.
   */
  badRetention: { category: 'refused', next: 'Correct the value in the message, then try again.' },
  /**
   * A restore of single objects did not finish. The message says what was done, what failed and what was not started.
   */
  restoreIncomplete: {
    category: 'failed',
    next: 'Fix the problem in the message, then restore again. Only the missing parts are restored.',
  },
  /** Data is half restored, or a program that a restore has stopped did not start again. */
  restoreUnfinished: {
    category: 'failed',
    next: advise`Run ${commandPart('resume', 'CLUSTER')} to see how to finish the restore or to go back.`,
  },
  /** A volume, folder or claim has files, although the plan expected none. They were kept. */
  placeHasFiles: {
    category: 'refused',
    next: perCaller(
      'To replace them, restore again with --conflict replace.',
      'To replace them, restore again with "replace".',
    ),
  },
  /** Something started a program on data that was being restored. */
  placeInUse: { category: 'failed', next: 'Stop what starts the program, and restore again.' },
  /**
   * The cluster accepted the restore, but its contents differ from the backup. Data that applications have written
   * since then does not count as a difference. The command `restore` exits with 4.
   */
  checkAfterRestore: {
    category: 'failed',
    next: 'Check the differences, then restore again, or restore the safety backup.',
  },
});

/** True for our own errors, even if the class was loaded twice by different bundles. */
export function isClusterBackupError(error: unknown): error is ClusterBackupError {
  return error instanceof Error && error.name === 'ClusterBackupError' && 'code' in error;
}

/** True if the user cancelled, whatever the platform calls that error. */
export function isCancellation(error: unknown): boolean {
  if (isClusterBackupError(error)) return error.category === 'cancelled';
  return error instanceof Error && /^(AbortError|Canceled)$/.test(error.name) && !isLate(error);
}

/** Whether it is the reason of an `AbortSignal.timeout`, or Node's `AbortError` for that reason. */
function isLate(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return error.name === 'AbortError' ? isLate(error.cause) : error.name === 'TimeoutError';
}

/** The error for the reason of an aborted signal: `core.timeout` for a time limit, otherwise `core.cancelled`. */
export function abortError(reason: unknown, cause?: unknown): ClusterBackupError {
  return isLate(reason)
    ? coreErrors.timeout({ message: 'A step did not finish in time.', cause })
    : coreErrors.cancelled({ message: 'Cancelled.', cause });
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

/** Returns the same error and code with another message or next step. */
export function rewordError(
  cause: unknown,
  change: (
    info: ErrorInfo,
  ) => Partial<
    Pick<ErrorInfo, 'message' | 'safetyBackup' | 'unfinished' | 'changes' | 'isPlanOutdated'>
  > &
    Pick<ErrorOccurrence, 'next'>,
): ClusterBackupError {
  const info = toErrorInfo(cause);
  const { next = adviceOf(info), ...changed } = change(info);
  return new ClusterBackupError(
    { ...info, ...changed, advice: undefined, ...nextStep(next) },
    { cause },
  );
}

/** Converts any thrown value to plain data. Unknown errors become `core.unexpected`, with their stacks in `detail`. */
export function toErrorInfo(error: unknown): ErrorInfo {
  if (isLate(error) || (isCancellation(error) && !isClusterBackupError(error))) {
    return toErrorInfo(abortError(error));
  }
  if (isClusterBackupError(error)) {
    const { code, category, message, brief, next, advice, changes, safetyBackup, unfinished } =
      error;
    return {
      code,
      category,
      message,
      next,
      detail: causeChainText(error),
      ...defined({
        brief,
        advice,
        changes,
        safetyBackup,
        unfinished,
        fix: error.fix,
        isPlanOutdated: error.isPlanOutdated,
        serverLoss: error.serverLoss,
      }),
    };
  }
  const isFull =
    error instanceof Error && 'code' in error && ['ENOSPC', 'EDQUOT'].includes(String(error.code));
  const texts = isFull
    ? {
        message: `A disk is full: ${messageOf(error)}.`,
        next: 'Free space in your home folder and in the backup folder, and try again.',
      }
    : { message: `Unexpected error: ${messageOf(error)}.` };
  return { ...toErrorInfo(coreErrors.unexpected(texts)), detail: causeChainText(error) };
}

/** Reverses `toErrorInfo`, in the receiving process. */
export function fromErrorInfo(info: ErrorInfo): ClusterBackupError {
  const cause = info.detail === undefined ? undefined : { cause: info.detail };
  return new ClusterBackupError(info, cause);
}

/** Exit code of the command line for an error's category. */
export function exitCode(category: ErrorCategory): number {
  return { failed: 1, usage: 2, refused: 3, cancelled: 130 }[category];
}

/** Throws `core.cancelled` once the signal is aborted, or `core.timeout` if a time limit has aborted it. */
export function throwIfCancelled(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw abortError(signal.reason);
}

function causeChainText(error: unknown): string {
  const lines: string[] = [];
  for (let e = error, depth = 0; e !== undefined && depth < 8; depth++) {
    lines.push(
      e instanceof Error ? (e.stack ?? e.message) : typeof e === 'string' ? e : JSON.stringify(e),
    );
    e = e instanceof Error ? e.cause : undefined;
  }
  return lines.join('\ncaused by: ');
}
