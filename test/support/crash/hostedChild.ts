import { createOperations, type OperationsOptions } from '../../../src/runtime/operations';
import type { ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';

/** Downloads a backup from a manager, and kills itself partway through. */
async function main(): Promise<void> {
  const [text = ''] = process.argv.slice(2);
  const { options, cluster, id } = JSON.parse(text) as {
    options: OperationsOptions;
    cluster: ResolvedCluster;
    id: string;
  };
  const noop = () => undefined;
  await createOperations(options).fetchHosted(
    { cluster, id },
    {
      signal: new AbortController().signal,
      progress: ({ done = 0 }) => {
        if (done > 100_000) process.kill(process.pid, 'SIGKILL');
      },
      log: { debug: noop, info: noop, warn: noop, error: noop },
      clock: { now: () => new Date() },
    },
  );
}

void main();
