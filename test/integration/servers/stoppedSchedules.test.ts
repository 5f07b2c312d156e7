import assert from 'node:assert/strict';
import { type Laptop, startLaptop } from '../../programs/server/laptop';
import { type RunningServer, startServer } from '../../programs/server/server';
import { onLaptop, type Reaction } from '../cli/support/onLaptop';
import { ACCEPT, acceptWith } from '../cli/support/setupAnswers';

const PASSPHRASE = 'seven green lamps';

/** Each test continues where the previous one ended. */
describe('A server whose setup or cron has stopped', () => {
  let laptop: Laptop;
  let server: RunningServer;

  async function run(line: string, expected = 0, reactions?: Reaction[]) {
    const { code, out, err } = await onLaptop(laptop, `${line} --server web1`, reactions);
    assert.equal(code, expected, `${line}\n${out}${err}`);
    return out + err;
  }

  before(async () => {
    laptop = await startLaptop();
    server = await startServer(laptop, { consul: true });
    await server.consul?.request('PUT', '/v1/kv/a', { body: 'a' });
    await onLaptop(laptop, `init --server ${server.address} --yes`);
  });
  after(() => laptop.stop());

  it('keeps the passphrase of a cancelled setup', async () => {
    await run('init prod --system consul --set address=http://127.0.0.1:8500', 130, [
      ...acceptWith(PASSPHRASE),
      [/Added "prod"/, () => '\x03'],
    ]);
    assert.ok((await server.run('cat .config/cluster-backup/secrets.json')).includes(PASSPHRASE));
  });

  it('is at risk at once without its line of the crontab, which the setup adds again', async () => {
    await run('agent start');
    await server.run('crontab -r');
    assert.match(await run('status', 4), /Nothing runs the schedules/);
    assert.match(await run('init prod', 0, [ACCEPT]), /now runs the schedules/);
  });

  it('stays restorable if something else runs that line', async () => {
    await server.run('crontab -l > moved; crontab -r; cut -d" " -f6- moved | sh');
    await run('status');
  });

  it('shows a stopped cron in the deep status', async () => {
    await run('agent start');
    await server.runAsRoot('kill $(cat /run/cron-stand-in.pid)');
    const { out } = await onLaptop(laptop, 'status --deep --server web1');
    assert.match(out, /schedules: Nothing runs[^]*Start cron/);
  });
});
