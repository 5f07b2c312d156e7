import assert from 'node:assert/strict';
import type { RestoreChoices } from '../../../src/core/model/model';
import { waitFor } from '../../programs/wait';
import { ComposeMachine } from './support/composeMachine';

const REPLACE: RestoreChoices = { only: [{ kind: 'stack', name: 'shop' }], conflict: 'replace' };
const IDLE = 'trap exit TERM; sleep 100000 & wait';

/** The application migrates its data when it starts. It ends with 0 if the file `stop` exists. */
const shop = (release: string) => `
services:
  web:
    image: shell:1
    command: [sh, -c, 'test ! -e /flags/stop || exit 0; echo ${release} >> /data/schema; ${IDLE}']
    restart: always
    network_mode: none
    volumes: ['data:/data', 'flags:/flags']
    healthcheck: {test: [CMD, 'true'], interval: 1s}
volumes: {data: {}, flags: {external: true}}
`;

describe('The rollback of a Compose project', function () {
  this.timeout(300_000);
  let machine: ComposeMachine;
  const inVolumes = (script: string) =>
    machine.engine.docker(
      ...'run --rm --network none -v shop_data:/data -v flags:/flags shell:1 sh -c'.split(' '),
      script,
    );
  const deploy = async (release: string) => {
    await machine.up('shop', shop(release));
    await waitFor(release, () => inVolumes(`grep ${release} /data/schema`), { timeoutMs: 60_000 });
  };

  before(async () => {
    machine = await ComposeMachine.make();
    await machine.engine.docker('volume', 'create', 'flags');
  });
  after(() => machine.remove());

  it('does not start the bad release on the restored data after an interruption', async () => {
    const { site } = machine;
    await deploy('good');
    const backup = await site.backUp(machine.cluster());
    await deploy('bad');
    const cancel = new AbortController();
    const progress = ({ phase }: { phase: string }) => {
      if (phase.startsWith('Restoring container/')) cancel.abort();
    };
    const given = { choices: REPLACE, signal: cancel.signal, progress };
    await assert.rejects(site.restore(backup, machine.cluster(), given), {
      code: 'core.cancelled',
    });
    await site.resume(machine.cluster());

    assert.equal(await machine.engine.docker('ps', '-q'), '');
    assert.equal(await inVolumes('cat /data/schema'), 'good\n');
    await site.restore(backup, machine.cluster(), { choices: REPLACE });
    assert.equal(await inVolumes('cat /data/schema'), 'good\ngood\n');
  });

  it('reports a container with a health check that keeps ending with 0', async () => {
    const backup = await machine.site.backUp(machine.cluster());
    await inVolumes('touch /flags/stop; echo changed >> /data/schema');
    const choices = { ...REPLACE, except: ['volume/node1/flags'] };
    const results = await machine.site.restore(backup, machine.cluster(), { choices });
    assert.match(results.map(({ problem }) => problem).join(), /exit code 0|keeps restarting/);
  });
});
