import { createOperations, type OperationsOptions } from '../../../src/runtime/operations';
import type { ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';

/** Starts a backup on a platform, and kills itself at the first progress report. */
async function main(): Promise<void> {
  const [text = ''] = process.argv.slice(2);
  const { options, cluster, on, mode } = JSON.parse(text) as {
    options: OperationsOptions;
    cluster: ResolvedCluster;
    on: string;
    mode: string;
  };
  const noop = () => undefined;
  await createOperations(options).backup(
    { cluster, on, mode },
    {
      signal: new AbortController().signal,
      progress: ({ unit }) => {
        if (unit === 'percent') process.kill(process.pid, 'SIGKILL');
      },
      log: { debug: noop, info: noop, warn: noop, error: noop },
      clock: { now: () => new Date() },
    },
  );
}

void main();
