import { createUcpAdapter } from '../../../src/systems/ucp/adapter';
import { ucpConnectionSchema } from '../../../src/systems/ucp/definition';

// Backs up UCP until the test kills it, and prints each phase. Arguments: the engine's address and the state folder.

const [, , host = '', state = ''] = process.argv;

async function main(): Promise<void> {
  const connection = ucpConnectionSchema.parse({ host });
  const cluster = { name: 'prod', system: 'ucp', connection, secrets: {} };
  const adapter = createUcpAdapter(cluster, {}, { state });
  const noop = () => undefined;
  const source = await adapter.backup(
    { mode: 'container' },
    {
      signal: new AbortController().signal,
      progress: ({ phase }) => void process.stdout.write(`${phase}\n`),
      log: { debug: noop, info: noop, warn: noop, error: noop },
      clock: { now: () => new Date() },
    },
  );
  for await (const _ of source.stream);
  await adapter.close();
  process.stdout.write('done\n');
}

main().catch((error: unknown) => {
  console.error(error);
  process.exitCode = 1;
});
