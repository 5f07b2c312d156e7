import type { RunningEngine } from '../../programs/docker/engine';
import { startProcess } from '../../programs/processes';
import { waitFor } from '../../programs/wait';

export interface TaskEvent {
  service: string;
  /** `start`, `die` or `health_status: healthy`, for example. */
  action: string;
  exitCode: string | undefined;
}

interface EngineEvent {
  Action: string;
  Actor: { ID: string; Attributes: Record<string, string> };
}

/** A volume whose removal is the last event. */
const LAST = 'end-of-events';

/** Runs `work`, and adds to `events` what the containers of services do meanwhile. */
export async function withTaskEvents(
  engine: RunningEngine,
  events: TaskEvent[],
  work: () => Promise<void>,
): Promise<void> {
  let hasEnded = false;
  const onLine = (line: string): void => {
    const { Action: action, Actor } = JSON.parse(line) as EngineEvent;
    const { exitCode, 'com.docker.swarm.service.name': service } = Actor.Attributes;
    if (service !== undefined) events.push({ service, action, exitCode });
    hasEnded ||= Actor.ID === LAST;
  };
  const filters = ['start', 'die', 'health_status', 'destroy'].map(
    (action) => `--filter=event=${action}`,
  );
  const since = `--since=${Date.now() / 1000}`;
  const args = ['--host', engine.host, 'events', '--format=json', since, ...filters];
  const watcher = startProcess(engine.cli, args, { onLine, env: { HOME: engine.folder } });
  try {
    await work();
    await engine.docker('volume', 'create', LAST);
    await engine.docker('volume', 'rm', LAST);
    await waitFor('the last event', () => hasEnded || undefined, { timeoutMs: 30_000 });
  } finally {
    await watcher.stop();
  }
}
