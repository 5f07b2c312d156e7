import { setTimeout as sleep } from 'node:timers/promises';
import { ClusterBackupError, hasCode } from '../../../../core/errors';
import { asError } from '../../../../core/failures';
import { infoSchema } from '../cluster/wire';
import type { DockerEngine } from '../engine/engine';
import { EngineStatusError } from '../engine/errors';
import { recoveryErrors } from './run';
import { isLockedKey, openManagerKey, withKeyFile } from './managerKey';
import type { RecoveryRun } from './run';
import { listenAddress, openable } from './steps';
import { hasQuorum, listNodes } from './survey';

/** What an engine says whose former manager still has its files, or its port. */
const HELD = /already locked|address already in use/;
/**
 * For how long a rebuild is asked for then, in milliseconds. A manager that could not start can leave its port to Go's
 * garbage collector (swarmkit's serveListener, once its context has ended), which comes every two minutes at the latest.
 */
const PATIENCE = 180_000;

/** Unlocks one manager. The engine answers only when the swarm has a leader, so its state is watched beside. */
export async function unlock(run: RecoveryRun): Promise<void> {
  const { situation, context } = run;
  const seen = run.chosen(situation.locked);
  const engine = run.engine(seen);
  const UnlockKey = run.answer('unlockKey');
  const asking = new AbortController();
  const signal = AbortSignal.any([run.signal, asking.signal]);
  let refused: Error | undefined;
  context.progress({ phase: `Unlocking ${seen.name}` });
  const request = engine
    .json('/swarm/unlock', {
      method: 'POST',
      body: { UnlockKey },
      purpose: 'unlock it',
      signal,
      timeout: 60,
    })
    .catch((error: unknown) => {
      if (!asking.signal.aborted) refused = asError(error);
    });
  try {
    await run.until('it is unlocked', 60, async () => {
      if (refused !== undefined) return true;
      // A locked manager answers at once; one that looks for a leader takes 20 seconds to say how it is.
      const state = await localState(engine, run.signal, 3).catch((error: unknown) => {
        if (hasCode(error, 'docker.timeout')) return 'active';
        throw error;
      });
      return state === 'locked' ? undefined : true;
    });
  } finally {
    asking.abort();
    await request;
  }
  if (refused !== undefined && (await localState(engine, run.signal)) === 'locked') {
    // Versions differ in how they say that a key is wrong; that it answers and stays locked is the same in all.
    if (!('status' in refused)) throw refused;
    throw recoveryErrors.wrongUnlockKey({
      message: `${seen.name} does not take this unlock key.`,
      cause: refused,
    });
  }
  // Those that are still locked are no help: the next one is unlocked first.
  if (situation.locked.length > 1) return;
  // With its lock off it may find the others and a leader, or not.
  await run
    .until('it has a leader', 15, () => quorumAt(engine, run))
    .catch((error: unknown) => {
      if (run.signal.aborted) throw error;
    });
}

/** Opens a manager's key file with the unlock key. */
export async function openKey(run: RecoveryRun): Promise<void> {
  const seen = run.chosen(openable(run.situation));
  const unlockKey = run.answer('unlockKey');
  run.context.progress({ phase: `Opening the key of ${seen.name}` });
  await withKeyFile(run.engine(seen), rootOf(seen.rootDir), run.signal, async (file) => {
    const former = await file.read();
    if (!isLockedKey(former)) {
      run.context.log.info('The key is not locked: autolock is off.');
      return;
    }
    await file.replace(await openManagerKey(former, unlockKey), former);
    if (isLockedKey(await file.read())) {
      throw recoveryErrors.badKeyFile({ message: 'The key file could not be replaced.' });
    }
  });
}

/** Rebuilds the swarm on one manager, after a look at whether autolock would make that fail. */
export async function forceNewCluster(run: RecoveryRun): Promise<void> {
  const { context, situation } = run;
  const seen = run.chosen(situation.leaderless);
  const engine = run.engine(seen);
  context.progress({ phase: 'Looking whether autolock is on' });
  const locked = await withKeyFile(engine, rootOf(seen.rootDir), run.signal, async (file) =>
    isLockedKey(await file.read()),
  );
  if (locked) {
    throw recoveryErrors.autolocked({
      message: `Autolock is on: force-new-cluster would fail and throw ${seen.name} out of its swarm. Nothing was done.`,
    });
  }
  await refuseWhileBusy(engine, run, seen.name);
  context.progress({ phase: `Rebuilding the swarm on ${seen.name}` });
  const at = { listen: listenAddress(seen), address: seen.address ?? '' };
  await rebuildOn(engine, at, run.signal, {
    waits: () => {
      context.progress({
        phase: `Waiting up to 3 minutes for the engine of ${seen.name} to release the ports and files of its previous manager`,
      });
    },
  });
  context.progress({ phase: 'Waiting for a leader' });
  await run.until('the rebuilt swarm has a leader', 60, () => quorumAt(engine, run));
}

/**
 * Has an engine make a new swarm of what it knows. The manager that it stops for that may hold its files and its port
 * longer (moby/swarmkit#1421): then the engine is in no swarm, and only the same call takes it up again. So it is made
 * again, also where it was cancelled meanwhile.
 *
 * @param options.waits called once, when the engine is to be asked again
 * @param options.pause milliseconds between two calls
 * @param options.patience milliseconds until no further call is made
 */
export async function rebuildOn(
  engine: Pick<DockerEngine, 'json'>,
  { listen, address }: { listen: string; address: string },
  cancelled: AbortSignal,
  { waits, pause = 1000, patience = PATIENCE }: RebuildOptions = {},
): Promise<void> {
  const end = performance.now() + patience;
  for (let isFirst = true; ; isFirst = false) {
    // Once begun it is not to be cut off half-way: the engine finishes in any case.
    const late = AbortSignal.timeout(180_000);
    try {
      await engine.json('/swarm/init', {
        method: 'POST',
        body: { ForceNewCluster: true, ListenAddr: listen, AdvertiseAddr: address },
        purpose: 'make a new swarm of what it knows',
        signal: isFirst ? AbortSignal.any([cancelled, late]) : late,
        timeout: 180,
      });
      return;
    } catch (error) {
      const isHeld = error instanceof EngineStatusError && HELD.test(error.engineMessage);
      if (!isHeld) throw error;
      if (performance.now() + pause > end) {
        const { code, category, message } = error;
        const next = `The engine looks as if it were in no swarm; its data is whole. Give there: docker swarm init --force-new-cluster --advertise-addr ${address}`;
        throw new ClusterBackupError({ code, category, message, next }, { cause: error });
      }
      if (isFirst) waits?.();
      await sleep(pause);
    }
  }
}

interface RebuildOptions {
  waits?: () => void;
  pause?: number;
  patience?: number;
}

/**
 * An engine that was unlocked and finds no leader waits for one, and lets no other change of its swarm through until
 * it has one. A rebuild would queue up behind, and be carried out when the quorum is back: that must not be. Asking it
 * to unlock what is not locked changes nothing and tells whether it would wait.
 */
async function refuseWhileBusy(
  engine: DockerEngine,
  run: RecoveryRun,
  name: string,
): Promise<void> {
  const { signal } = run;
  const none = `SWMKEY-1-${'A'.repeat(43)}`;
  try {
    await engine.json('/swarm/unlock', {
      method: 'POST',
      body: { UnlockKey: none },
      purpose: 'see whether it is free',
      signal,
      timeout: 10,
    });
  } catch (error) {
    if (error instanceof Error && 'status' in error) return;
    signal.throwIfAborted();
    throw recoveryErrors.engineBusy({
      message: `The engine of ${name} still waits for a leader since it was started or unlocked, and takes no other change. Nothing was done.`,
      cause: error,
    });
  }
}

function rootOf(root: string | undefined): string {
  return root ?? '/var/lib/docker';
}

/** @param timeout in seconds */
async function localState(
  engine: DockerEngine,
  signal: AbortSignal,
  timeout = 25,
): Promise<string> {
  const info = await engine.json(
    '/info',
    { purpose: 'say how it is', signal, timeout },
    infoSchema.pick({ Swarm: true }),
  );
  return info.Swarm?.LocalNodeState ?? 'inactive';
}

async function quorumAt(engine: DockerEngine, { signal }: RecoveryRun): Promise<true | undefined> {
  return hasQuorum({ nodes: await listNodes(engine, signal, 5) }) || undefined;
}
