import type { RunningEngine } from '../../programs/docker/engine';

/** A container's pause, in milliseconds since 1970. */
export interface Pause {
  from: number;
  to: number;
}

/** Pauses of a container that began and ended since a time, as its engine recorded them. */
export async function pausesOf(
  engine: RunningEngine,
  container: string,
  since: number,
): Promise<Pause[]> {
  const events = await engine.docker(
    'events',
    '--since',
    String(since / 1000),
    '--until',
    String(Date.now() / 1000),
    '--filter',
    `container=${container}`,
    '--filter',
    'event=pause',
    '--filter',
    'event=unpause',
    '--format',
    '{{.Action}} {{.TimeNano}}',
  );
  const pauses: Pause[] = [];
  let from: number | undefined;
  for (const line of events.split('\n')) {
    const [action, time] = line.split(' ');
    const at = Number(time) / 1e6;
    if (action === 'pause') from = at;
    else if (action === 'unpause' && from !== undefined) pauses.push({ from, to: at });
  }
  return pauses;
}
