import { installUcp } from '../../mocks/ucp/image';
import { startEngine } from '../../programs/docker/engine';
import { waitFor } from '../../programs/wait';
import { startStepProxy } from '../../support/killedRestores/stepProxy';
import { type Subject } from '../../support/killedRestores/subject';
import { killedRestores } from '../../support/killedRestores/suite';
import { filesOf } from '../../support/killedRestores/volumes';
import { VERSION } from './backedUpUcp';

async function start(): Promise<Subject> {
  const engine = await startEngine({ hostname: 'node1' });
  await installUcp(engine, VERSION);
  const proxy = await startStepProxy(engine.host);
  return {
    entry: { system: 'ucp', host: proxy.address, encryption: 'none' },
    proxy,
    // UCP's controllers are reachable only there.
    network: engine.node.pid,
    ...filesOf(engine, 'ucp-kv'),
    // The uninstallation goes on without its client.
    settle: () =>
      waitFor(
        'UCP’s container to end',
        async () =>
          (await engine.docker('ps', '-q', '--filter', 'name=^ucp$')).trim() === '' || undefined,
        { timeoutMs: 120_000 },
      ),
    stop: () => engine.stop(),
  };
}

describe('A restore of the mock of UCP', () => {
  killedRestores(start, {
    replaces: 'everything',
    args: ['--answer', `uninstall=${VERSION}`],
    writes: /^POST .*\/start/,
    sample: ['repair --finish', 'repair --go-back'],
  });
});
