import { setTimeout as delay } from 'node:timers/promises';
import { messageOf } from '../../../core/errors';
import { succeeds } from '../../../core/failures';
import { openEngine } from '../../shared/docker/engine/client';
import type { DockerEngine } from '../../shared/docker/engine/engine';
import { unpauseContainer } from './containers';
import type { GuardReply, GuardRequest, PauseNotice } from './guardMessages';

// Runs next to a backup, in a session of its own, and resumes the containers that the backup has paused: when the backup
// dies in whichever way, and when it takes longer than it may.

/** Milliseconds that a backup may be late by itself. */
const GRACE = 250;
/** Milliseconds between two tries. */
const AGAIN = 100;
/** How long it is looked after a container that runs: the backup’s last request may still be on its way to the engine. */
const LATE = 5_000;
/** When to give up on an engine that does not answer. The record on it stays. */
const GIVE_UP = 600_000;
/** Milliseconds for one request. */
const REQUEST = 5_000;

interface Pause extends Pick<PauseNotice, 'containers' | 'record'> {
  engine: DockerEngine;
  timer: NodeJS.Timeout;
  resuming?: Promise<void>;
}

// Only this process was meant, none that it starts.
delete process.env['ELECTRON_RUN_AS_NODE'];
const engines = new Map<string, DockerEngine>();
const pauses = new Map<string, Pause>();
const reply = (message: GuardReply): void => void process.send?.(message, () => undefined);

async function prepare({ id, engine: target, containers, record, limit }: PauseNotice) {
  const engine = engines.get(target.where) ?? openEngine(target, process.env);
  engines.set(target.where, engine);
  try {
    // It does not run, so this changes nothing, and tells whether this process may resume containers there.
    const signal = AbortSignal.timeout(target.timeouts.connect + REQUEST);
    await unpauseContainer(engine, { id: record, name: 'record' }, signal);
    const timer = setTimeout(() => void resume(id), limit + GRACE);
    pauses.set(id, { engine, containers, record, timer });
    reply({ type: 'ready', id });
  } catch (error) {
    reply({ type: 'failed', id, message: messageOf(error) });
  }
}

function resume(id: string): Promise<void> {
  const pause = pauses.get(id);
  if (pause === undefined) return Promise.resolve();
  return (pause.resuming ??= resumeAll(id, pause));
}

async function resumeAll(id: string, { engine, containers, record }: Pause): Promise<void> {
  const began = Date.now();
  const untilRunning = async (container: PauseNotice['containers'][number]): Promise<boolean> => {
    while (pauses.has(id)) {
      const signal = AbortSignal.timeout(REQUEST);
      const isAnswered = await succeeds(unpauseContainer(engine, container, signal));
      const since = Date.now() - began;
      if (isAnswered && since > LATE) return true;
      if (since > GIVE_UP) return false;
      await delay(AGAIN);
    }
    return false;
  };
  const run = await Promise.all(containers.map(untilRunning));
  if (run.every((one) => one)) {
    const request = {
      method: 'DELETE',
      query: { force: true },
      purpose: 'remove a record',
    } as const;
    const signal = AbortSignal.timeout(REQUEST);
    await engine.json(`/containers/${record}`, { ...request, signal }).catch(() => undefined);
  }
  pauses.delete(id);
}

process.on('message', (message: GuardRequest) => {
  if (message.type === 'pause') void prepare(message);
  else if (message.type === 'resume') void resume(message.id);
  else {
    clearTimeout(pauses.get(message.id)?.timer);
    pauses.delete(message.id);
  }
});
// The backup has ended, or was killed.
process.on('disconnect', () => {
  void Promise.all([...pauses.keys()].map(resume)).then(() => process.exit());
});
// Whoever ends the backup may end this too; it leaves only when everything runs.
for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) process.on(signal, () => undefined);
