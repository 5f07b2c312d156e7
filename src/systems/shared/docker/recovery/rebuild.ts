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

/** Matches the errors of an engine whose previous manager still uses its files or its port. */
const HELD = /already locked|address already in use/;
/**
 * How long to retry a rebuild after such an error. A manager that failed to start may keep its port until Go's garbage
 * collector runs (swarmkit's serveListener, once its context has ended), which happens at least every two minutes.
 */
const PATIENCE = 180_000;

/** Unlocks one manager. The engine responds only once the swarm has a leader, so its state is polled in parallel. */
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
      // A locked manager responds immediately. One that is looking for a leader takes 20 seconds.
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
    // Versions report a wrong key differently, but all of them respond and stay locked.
    if (!('status' in refused)) throw refused;
    throw recoveryErrors.wrongUnlockKey({
      message: `${seen.name} does not take this unlock key.`,
      cause: refused,
    });
  }
  // Do not wait for a leader while other managers are still locked.
  if (situation.locked.length > 1) return;
  // The unlocked manager may or may not find a leader.
  await run
    .until('it has a leader', 15, () => quorumAt(engine, run))
    .catch((error: unknown) => {
      if (run.signal.aborted) throw error;
    });
}

/** Decrypts a manager's key file with the unlock key. */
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

/** Rebuilds the swarm on one manager, after checking that autolock is off. */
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
 * Makes an engine form a new swarm from its own state. Its stopped manager may keep its files and port for a while
 * (moby/swarmkit#1421). The engine is then in no swarm, and only the same request recovers it, so the request is
 * retried even after a cancellation.
 *
 * @param options.onRetry called once, before the first retry
 * @param options.pause milliseconds between attempts
 * @param options.timeoutMs the time after which no further attempt is made
 */
export async function rebuildOn(
  engine: Pick<DockerEngine, 'json'>,
  { listen, address }: { listen: string; address: string },
  cancelled: AbortSignal,
  { waits, pause = 1000, patience = PATIENCE }: RebuildOptions = {},
): Promise<void> {
  const end = performance.now() + patience;
  for (let isFirst = true; ; isFirst = false) {
    // Retries are not cancellable: the engine finishes a started rebuild in any case.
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
 * Fails if the engine is waiting for a leader after an unlock, which blocks all other changes to its swarm. A rebuild
 * would be queued and run when the quorum returns, which must not happen. The test is an unlock request, which changes
 * nothing on an unlocked engine but blocks in the same way.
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
