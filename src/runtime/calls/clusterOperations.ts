import { coreErrors } from '../../core/errors';
import { listHosted } from '../../core/operations/backupStorage';
import {
  hasRestoreRecords,
  interruptedWork,
  listUnfinished,
  resumeInterrupted,
  type UnfinishedEnd,
} from '../../core/operations/interruptedRuns';
import { hostedRetentionOf, writeRetention } from '../../core/operations/prune/platformRetention';
import { lockIfPossible, runWithLock } from '../../core/operations/optionalWrite';
import { pinOnPlatform } from '../../core/operations/platformRecord';
import { openRecord } from '../../core/operations/restore/recordDetails';
import { readRecords } from '../../core/operations/restore/unfinishedRecords';
import type {
  DecryptionSecrets,
  RunContext,
  RetentionChange,
  RetentionPlan,
} from '../../core/ports';
import type { ResolvedCluster } from '../cluster/resolvedCluster';
import type { Runtime, ActivityParams } from './runtime';
import { createStatusOperation } from './statusOperation';

interface ResumeParams extends ActivityParams, UnfinishedEnd {
  cluster: ResolvedCluster;
  /** Does not contact the cluster unless a run of this machine was interrupted. */
  isLocalOnly?: boolean;
}

/** Operations that query a cluster or its platform, or repair it. */
export function createClusterOperations({ options, onCluster, asActivity }: Runtime) {
  const hasLeftovers = onCluster(async (deps, p: ResumeParams, c) => {
    if (p.isLocalOnly === true) deps.adapter.expectRoutineCheck?.();
    if ((await interruptedWork(deps.adapter)).length > 0) return true;
    return p.isLocalOnly !== true && hasRestoreRecords(deps, c);
  });
  const resume = asActivity(
    (deps, p: ResumeParams, c) => resumeInterrupted(deps, c, p),
    () => ({ kind: 'resume' }),
  );
  return {
    status: createStatusOperation(options),

    /** Lists the cluster's objects. Empty if its system can't list them. */
    contents: onCluster(async ({ adapter, definition }, p: { isRoutine?: boolean }, c) => {
      if (p.isRoutine === true) adapter.expectRoutineCheck?.();
      return (await definition.capabilities.contents?.list(adapter.connections, c)) ?? [];
    }),

    /** Lists the children of an object that `contents` has returned without them. */
    contentsBelow: onCluster(async ({ adapter, definition }, p: { id: string }, c) => {
      const group = await definition.capabilities.contents?.listBelow?.(
        adapter.connections,
        p.id,
        c,
      );
      if (group !== undefined) return [group];
      throw coreErrors.unsupported({
        message: `The objects of ${definition.title} are listed all at once.`,
        next: 'Leave out the ID.',
      });
    }),

    /** Returns the current text of one object, in the same format as in a backup. */
    liveText: onCluster(async ({ adapter, definition }, p: { id: string }, c) =>
      definition.capabilities.contents?.compare?.liveText(adapter.connections, p.id, c),
    ),

    /** Completes an interrupted run, and returns what was done. */
    resume: async (p: ResumeParams, c: RunContext) =>
      (await hasLeftovers(p, c)) ? resume(p, c) : [],

    /** Lists the restores that have stopped halfway, or have left programs stopped. */
    unfinished: onCluster((deps, _, c) => listUnfinished(deps, c)),

    /** Returns the record of the restore with this activity's ID. It does not contact the cluster. */
    recordedRestore: onCluster(
      async (deps, p: { id: string; decryption?: DecryptionSecrets | undefined }) => {
        const record = (await readRecords(deps)).find(({ id }) => id === p.id);
        return (
          record && openRecord({ ...deps, decryption: p.decryption ?? deps.decryption }, record)
        );
      },
    ),

    /** Returns the status of the recovery from a lost quorum. */
    recovery: onCluster(({ adapter, definition }, _, c) => {
      const { recovery } = definition.capabilities;
      if (recovery === undefined) throw noRecoveryError(definition.title);
      return recovery.read(adapter.connections, c);
    }),

    recover: asActivity(
      async (deps, p: { step: string; answers: Record<string, string> }, c) => {
        const { recovery } = deps.definition.capabilities;
        const runStep = recovery?.runStep?.bind(recovery, deps.adapter.connections);
        if (runStep === undefined) throw noRecoveryError(deps.definition.title);
        // The lock keeps backups and restores of this cluster from running meanwhile.
        const lock = await lockIfPossible(deps.backupFolder, deps.name, 'recover', c.log);
        return runWithLock(lock, c, (locked) => runStep(p.step, p.answers, locked));
      },
      ({ step }) => ({ kind: 'recover', subject: step }),
    ),

    /** Returns the choices that *Add Cluster* offers for a field. */
    setupOptions: onCluster(
      async ({ adapter }, p: { field: string }, c) =>
        (await adapter.setupOptions?.(p.field, c)) ?? [],
    ),

    /** Backups on the platform, newest first. */
    listHosted: onCluster((deps, _, c) => listHosted(deps, c)),

    pinOnPlatform: onCluster((deps, p: { id: string; pin: boolean }, c) =>
      pinOnPlatform(deps, p, c),
    ),

    /** How long the platform keeps its backups. */
    retention: onCluster(async (deps, _, c) => (await hostedRetentionOf(deps)).read(c)),

    planRetention: onCluster(async (deps, p: { change: RetentionChange }, c) =>
      (await hostedRetentionOf(deps)).plan(p.change, c),
    ),

    writeRetention: asActivity(
      (deps, p: { plan: RetentionPlan }, c) => writeRetention(deps, p.plan, c),
      ({ plan }) => ({ kind: 'retention', subject: plan.change.kind }),
    ),
  };
}

function noRecoveryError(title: string): Error {
  return coreErrors.unsupported({
    message: `${title} has no guided recovery, so there is nothing to recover here.`,
    next: 'To get data back, restore a backup.',
  });
}
