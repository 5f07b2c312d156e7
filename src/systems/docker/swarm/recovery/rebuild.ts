import { setTimeout as delay } from 'node:timers/promises';
import { ClusterBackupError, hasCode } from '../../../../core/errors';
import { asError } from '../../../../core/util/catchErrors';
import { retry } from '../../../../core/util/retry';
import { swarmInfoSchema } from '../../engine/apiSchemas';
import { callEngine } from '../../engine/callEngine';
import type { DockerEngine } from '../../engine/engine';
import { EngineStatusError } from '../../engine/errors';
import { recoveryErrors, type RecoveryRun } from './run';
import { isLockedKey, decryptManagerKey, withKeyFile } from './managerKey';
import { listenAddress, decryptableManagers } from './steps';
import { hasQuorum, listNodes } from './survey';

/** How long a busy engine may take to refuse an unlock key. */
const REFUSAL_WAIT_MS = 5_000;

/** Matches the errors of an engine whose previous manager still uses its files or its port. */
const RESOURCES_IN_USE = /already locked|address already in use/;
/**
 * How long to retry a rebuild after such an error. A manager that failed to start may keep its port until Go's garbage
 * collector runs (swarmkit's serveListener, once its context has ended), which happens at least every two minutes.
 */
const REBUILD_RETRY_MS = 180_000;

/** Unlocks one manager. The engine responds only once the swarm has a leader, so its state is polled in parallel. */
export async function unlockManager(run: RecoveryRun): Promise<void> {
  const { situation, context } = run;
  const node = run.selectedEngine(situation.locked);
  const engine = run.engine(node);
  const UnlockKey = run.answer('unlockKey');
  const controller = new AbortController();
  const signal = AbortSignal.any([run.signal, controller.signal]);
  let refused: Error | undefined;
  context.progress({ phase: `Unlocking ${node.name}` });
  const request = engine
    .json('/swarm/unlock', {
      method: 'POST',
      body: { UnlockKey },
      purpose: 'unlock it',
      signal,
      timeout: 60,
    })
    .catch((error: unknown) => {
      if (!controller.signal.aborted) refused = asError(error);
    });
  try {
    await run.waitUntil('it is unlocked', 60, async () => {
      if (refused !== undefined) return true;
      // A locked manager responds immediately. One that is looking for a leader takes 20 seconds.
      const state = await readLocalNodeState(engine, run.signal, 3).catch((error: unknown) => {
        if (hasCode(error, 'docker.timeout')) return 'active';
        throw error;
      });
      return state === 'locked' ? undefined : true;
    });
    // While the engine tries a wrong key, it does not report that it is locked either.
    await Promise.race([request, delay(REFUSAL_WAIT_MS, undefined, { ref: false })]);
  } finally {
    controller.abort();
    await request;
  }
  if (refused !== undefined && (await readLocalNodeState(engine, run.signal)) === 'locked') {
    // Versions report a wrong key differently, but all of them respond and stay locked.
    if (!('status' in refused)) throw refused;
    throw recoveryErrors.wrongUnlockKey({
      message: `${node.name} does not take this unlock key.`,
      cause: refused,
    });
  }
  // Do not wait for a leader while other managers are still locked.
  if (situation.locked.length > 1) return;
  // The unlocked manager may or may not find a leader.
  await run
    .waitUntil('it has a leader', 15, () => checkQuorum(engine, run))
    .catch((error: unknown) => {
      if (run.signal.aborted) throw error;
    });
}

/** Decrypts a manager's key file with the unlock key. */
export async function decryptKeyFile(run: RecoveryRun): Promise<void> {
  const node = run.selectedEngine(decryptableManagers(run.situation));
  const unlockKey = run.answer('unlockKey');
  run.context.progress({ phase: `Opening the key of ${node.name}` });
  await withKeyFile(run.engine(node), dataRootOrDefault(node.rootDir), run.signal, async (file) => {
    const previous = await file.read();
    if (!isLockedKey(previous)) {
      run.context.log.info('The key is not locked: autolock is off.');
      return;
    }
    await file.replace(await decryptManagerKey(previous, unlockKey), previous);
    if (isLockedKey(await file.read())) {
      throw recoveryErrors.badKeyFile({ message: 'The key file could not be replaced.' });
    }
  });
}

/** Rebuilds the swarm on one manager, after checking that autolock is off. */
export async function forceNewCluster(run: RecoveryRun): Promise<void> {
  const { context, situation } = run;
  const node = run.selectedEngine(situation.leaderless);
  const engine = run.engine(node);
  context.progress({ phase: 'Checking whether autolock is on' });
  const locked = await withKeyFile(
    engine,
    dataRootOrDefault(node.rootDir),
    run.signal,
    async (file) => isLockedKey(await file.read()),
  );
  if (locked) {
    throw recoveryErrors.autolocked({
      message: `Autolock is on: force-new-cluster would fail and throw ${node.name} out of its swarm. Nothing was done.`,
    });
  }
  await assertEngineNotBusy(engine, run, node.name);
  context.progress({ phase: `Rebuilding the swarm on ${node.name}` });
  const at = { listen: listenAddress(node), address: node.address ?? '' };
  await rebuildSwarm(engine, at, run.signal, {
    onRetry: () => {
      context.progress({
        phase: `Waiting up to 3 minutes for the engine of ${node.name} to release the ports and files of its previous manager`,
      });
    },
  });
  context.progress({ phase: 'Waiting for a leader' });
  await run.waitUntil('the rebuilt swarm has a leader', 60, () => checkQuorum(engine, run));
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
export async function rebuildSwarm(
  engine: DockerEngine,
  { listen, address }: { listen: string; address: string },
  cancelled: AbortSignal,
  { onRetry, pause = 1000, timeoutMs: patience = REBUILD_RETRY_MS }: RebuildOptions = {},
): Promise<void> {
  const end = performance.now() + patience;
  let isFirst = true;
  const rebuild = () => {
    // Retries are not cancellable: the engine finishes a started rebuild in any case.
    const timeout = AbortSignal.timeout(180_000);
    return callEngine(
      engine,
      (docker) =>
        docker.swarmInit({ ForceNewCluster: true, ListenAddr: listen, AdvertiseAddr: address }),
      {
        purpose: 'make a new swarm of what it knows',
        signal: isFirst ? AbortSignal.any([cancelled, timeout]) : timeout,
        timeout: 180,
      },
    );
  };
  try {
    await retry(rebuild, (error) => {
      if (!isInUse(error) || performance.now() + pause > end) return undefined;
      if (isFirst) onRetry?.();
      isFirst = false;
      return pause;
    });
  } catch (error) {
    if (!isInUse(error)) throw error;
    const { code, category, message } = error;
    const next = `The engine looks as if it were in no swarm; its data is whole. Give there: docker swarm init --force-new-cluster --advertise-addr ${address}`;
    throw new ClusterBackupError({ code, category, message, next }, { cause: error });
  }
}

function isInUse(error: unknown): error is EngineStatusError {
  return error instanceof EngineStatusError && RESOURCES_IN_USE.test(error.engineMessage);
}

interface RebuildOptions {
  onRetry?: () => void;
  pause?: number;
  timeoutMs?: number;
}

/**
 * Fails if the engine is waiting for a leader after an unlock, which blocks all other changes to its swarm. A rebuild
 * would be queued and run when the quorum returns, which must not happen. The test is an unlock request, which changes
 * nothing on an unlocked engine but blocks in the same way.
 */
async function assertEngineNotBusy(
  engine: DockerEngine,
  run: RecoveryRun,
  name: string,
): Promise<void> {
  const { signal } = run;
  const dummyKey = `SWMKEY-1-${'A'.repeat(43)}`;
  try {
    await engine.json('/swarm/unlock', {
      method: 'POST',
      body: { UnlockKey: dummyKey },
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

function dataRootOrDefault(root: string | undefined): string {
  return root ?? '/var/lib/docker';
}

/** @param timeout in seconds */
async function readLocalNodeState(
  engine: DockerEngine,
  signal: AbortSignal,
  timeout = 25,
): Promise<string> {
  const info = await callEngine(
    engine,
    (docker) => docker.info(),
    { purpose: 'say how it is', signal, timeout },
    swarmInfoSchema,
  );
  return info.Swarm?.LocalNodeState ?? 'inactive';
}

async function checkQuorum(
  engine: DockerEngine,
  { signal }: RecoveryRun,
): Promise<true | undefined> {
  return hasQuorum({ nodes: await listNodes(engine, signal, 5) }) || undefined;
}
