import { tmpdir } from 'node:os';
import { planBackup } from '../../../src/systems/docker/backup/backupPlan';
import { startMockEngine } from '../../mocks/dockerEngine';
import type { BenchRow } from '../measure';
import { DockerConnections } from '../../../src/systems/docker/cluster/connections';

const MANY = 300;
const FEW = 3;
/** The latency of each engine response, as for a remote engine. */
const LATENCY_MS = 20;
const TURNS = 5;

/** Compares the planning time of a consistent backup for 300 services and for 3. */
export async function bench(): Promise<BenchRow[]> {
  const best = { many: Infinity, few: Infinity };
  for (let turn = 0; turn < TURNS; turn += 1) {
    best.few = Math.min(best.few, await measurePlanMs(FEW));
    best.many = Math.min(best.many, await measurePlanMs(MANY));
  }
  return [
    {
      what: `plan of a consistent backup, ${MANY} services`,
      floor: `${FEW} services`,
      floorValue: best.few,
      ours: best.many,
      unit: 'ms',
    },
  ];
}

async function measurePlanMs(services: number): Promise<number> {
  const engine = await startMockEngine(services, LATENCY_MS);
  const cluster = {
    name: 'bench',
    system: 'swarm',
    connection: { host: engine.host },
    secrets: {},
  };
  const connections = new DockerConnections(cluster, {}, tmpdir());
  const nothing = (): void => undefined;
  const log = { debug: nothing, info: nothing, warn: nothing, error: nothing };
  const context = { signal: new AbortController().signal, progress: nothing, log };
  try {
    const started = performance.now();
    await planBackup(
      connections,
      { mode: 'consistent' },
      {
        ...context,
        clock: { now: () => new Date() },
      },
    );
    return performance.now() - started;
  } finally {
    await connections.close();
    await engine.close();
  }
}
