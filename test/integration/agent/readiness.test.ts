import assert from 'node:assert/strict';
import { rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { startConsul } from '../../../src/sandbox/parts/consulServer';
import { temporaryFolder } from '../../../src/sandbox/parts/folders';
import { Workplace } from '../cli/support';
import { doctor, fix, reported } from './reported';
import { startAgent, type RunningAgent } from './runningAgent';

describe('doctor, metrics and /healthz', function () {
  this.timeout(180_000);

  it('report the same problems, and the printed commands fix them', async () => {
    const [consul, folder] = await Promise.all([startConsul(), temporaryFolder('readiness')]);
    const at = new Workplace(folder.path, { PW: 'a long enough passphrase' });
    const copies = join(folder.path, 'copies');
    let agent: RunningAgent | undefined;
    try {
      const policy = { schedules: [{ interval: '1d', count: 9 }] };
      const encryption = { passphrase: { env: 'PW' } };
      await at.configure({
        prod: {
          system: 'consul',
          address: consul.address,
          encryption,
          policy,
          copies: [copies],
        },
      });
      assert.equal((await doctor(at))('schedules').runner, 'none');
      await at.run(['agent', '--once']);
      const mistyped = await doctor(at, { PW: 'a mistyped passphrase' });
      assert.equal(mistyped('schedules').runner, 'once');
      assert.equal(mistyped('restore').state, 'bad');

      agent = startAgent(at);
      await agent.says(/next backup/);
      const well = await reported(at, agent, { restore: 'ok', space: 'ok', copies: 'ok' });
      assert.equal(well('schedules').runner, 'agent');
      assert.ok(Number(await agent.metric('vault_free_bytes')) > 0);

      const [file = ''] = await at.vaultFiles();
      await rm(join(copies, 'prod'), { recursive: true });
      await fix(at, (await reported(at, agent, { copies: 'warning' }))('copies'));
      await truncate(join(at.vault, 'prod', file), 10);
      await writeFile(join(at.vault, 'prod', 'prod.snap.partial'), 'x');
      const broken = await reported(at, agent, {
        backups: 'bad',
        leftovers: 'warning',
        restore: 'ok',
      });
      assert.match(broken('restore').message, /copies/);
      await fix(at, broken('leftovers'));
      await reported(at, agent, { backups: 'ok', leftovers: 'ok', copies: 'ok' });

      await rm(at.vault, { recursive: true });
      await reported(at, agent, { vault: 'bad', copies: 'ok', restore: 'ok' });
      assert.equal(await agent.end(), 0);
    } finally {
      await agent?.end('SIGKILL');
      await consul.stop();
      await folder.remove();
    }
  });
});
