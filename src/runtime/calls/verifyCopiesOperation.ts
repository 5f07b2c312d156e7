import { openBackupFolder } from '../../backupFolder/backupFolder';
import { openCopyChecks } from '../../backupFolder/copies/copyChecksFile';
import { listNeededData } from '../../backupFolder/copies/data/neededData';
import { withCopyTimeouts } from '../../backupFolder/copies/timeouts';
import { leaveDefects } from '../../backupFolder/copies/unnotifiedDefects';
import { locationText } from '../../core/copies/copyAddress';
import { throwIfCancelled, toErrorInfo } from '../../core/errors';
import { writeIfPossible } from '../../core/operations/optionalWrite';
import {
  type CopyVerification,
  type CopyVerificationReport,
  inspectCopyVerification,
  statusOfChecks,
  verifyCopies,
} from '../../core/operations/verify/verifyCopies';
import type { CopyStore, RunContext } from '../../core/ports';
import { backupFolderOptions } from '../storage/backupFolderOptions';
import { listLocation } from '../storage/listLocation';
import { openCopyLocation } from '../storage/copyLocation';
import type { ActivityParams, Runtime } from './runtime';
import { openCopy } from '../reading/backupFiles';
import { recordCopyResult } from '../reading/copyResults';
import { sortCopies } from '../../core/backups/ownLine';

interface VerifyCopiesParams
  extends ActivityParams, Pick<CopyVerification, 'cluster' | 'to' | 'schedule' | 'onResult'> {
  backupFolder: string;
  /** Started by a policy. The location is not contacted unless something is due, because cron may ask every minute. */
  scheduled?: boolean | undefined;
  /** Only lists the location, and reports. */
  dryRun?: boolean | undefined;
}

/** Returns the operation that runs the core's `verifyCopies`. It throws only if it is cancelled. */
export function createVerifyCopiesOperation({ record }: Runtime) {
  return async function verifyCopiesAt(
    { activityId, backupFolder: folder, scheduled, dryRun, ...params }: VerifyCopiesParams,
    context: RunContext,
  ): Promise<CopyVerificationReport> {
    const { cluster, to, schedule } = params;
    const backupFolder = openBackupFolder(backupFolderOptions(folder, context.log));
    let store: CopyStore | undefined;
    const deps: CopyVerification = {
      ...params,
      backupFolder,
      checks: openCopyChecks(folder, cluster, to),
      list: async (inFolder, signal) => {
        const listed = await listLocation(to, { cluster, inFolder, isNeeded: true }, signal);
        const { own, offered } = await sortCopies(backupFolder, cluster, inFolder, listed.files);
        return { ...listed, files: own.length > 0 ? own : offered };
      },
      onResult: async (one) => {
        if (scheduled !== true && one.result === 'missing' && one.id !== undefined) {
          const defects = [{ id: one.id, cause: 'missing', repaired: false } as const];
          const leaving = leaveDefects(folder, cluster, { to, defects });
          await writeIfPossible(leaving, 'The agent finds the missing copy later.', context.log);
        }
        await params.onResult?.(one);
      },
      open: (copy) => openCopy(to, copy),
      listData: async (copies, signal) => {
        store = withCopyTimeouts(await openCopyLocation(to), locationText(to));
        return listNeededData(store, to, copies, signal);
      },
      record: ({ file, inFolder }, verification, c) =>
        recordCopyResult({ backup: file, copy: to, inFolder }, verification, backupFolder, c),
    };
    let known: CopyVerificationReport = { to, results: [], remarks: [] };
    try {
      if (dryRun) return await inspectCopyVerification(deps, context);
      const now = context.clock.now();
      known = { ...known, ...statusOfChecks(schedule, await deps.checks.read(), now) };
      if (scheduled && (known.nextAt ?? 0) > now.getTime()) return known;
      const subject = `copies at ${locationText(to)}`;
      return await record(
        { kind: 'verify', id: activityId, cluster, subject, scheduled },
        context,
        (c) => verifyCopies(deps, c),
        undefined,
        ({ results, error }) => {
          const failure = results.find(({ result }) => result === 'damaged')?.error ?? error;
          return failure && { ...failure, category: 'failed' };
        },
      );
    } catch (error) {
      throwIfCancelled(context.signal);
      const { code, message, next } = toErrorInfo(error);
      return { ...known, error: { code, message, next } };
    } finally {
      store?.close();
    }
  };
}
