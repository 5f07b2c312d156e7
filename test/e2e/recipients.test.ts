import assert from 'node:assert/strict';
import { onLaptop } from '../integration/cli/support/onLaptop';
import { type MockHeartbeats, startMockHeartbeats } from '../mocks/heartbeat';
import { MAIL_PASSWORD, type MailServer, startMailServer } from '../programs/mailServer';
import { type Laptop, startLaptop } from '../programs/server/laptop';
import { type RunningServer, startServer } from '../programs/server/server';
import { type Workbench, openWorkbench } from '../support/editor/workbench';

const CONFIG = '.config/cluster-backup/cluster-backup.jsonc';

describe('A person adds recipients that only the server can reach @repeatable', function () {
  this.timeout(400_000);
  this.bail(true);
  let laptop: Laptop;
  let server: RunningServer;
  let smtp: MailServer;
  let heartbeats: MockHeartbeats;
  let workbench: Workbench | undefined;

  before(async () => {
    smtp = await startMailServer({ authOptional: false });
    heartbeats = await startMockHeartbeats();
    laptop = await startLaptop();
    server = await startServer(laptop, { consul: true });
    await server.reach(smtp.port, 2525);
    await server.reach(heartbeats.port, 8000);
    await server.consul?.request('PUT', '/v1/kv/a', { body: 'a' });
    const policy = { schedules: [{ interval: '1y', count: 2 }] };
    const prod = { system: 'consul', address: 'http://127.0.0.1:8500', policy };
    const text = JSON.stringify({ clusters: { prod } });
    await server.run(`mkdir -p .config/cluster-backup; cat > ${CONFIG}`, text);
    for (const line of [`init --server ${server.address} --yes`, 'agent start --server web1']) {
      const { code, err } = await onLaptop(laptop, line);
      assert.equal(code, 0, err);
    }
  });
  after(async () => {
    await workbench?.close();
    await Promise.all([laptop.stop(), smtp.stop()]);
    heartbeats.stop();
  });

  it('adds a heartbeat in the terminal of the laptop, and cron calls it', async () => {
    const { code, out } = await onLaptop(laptop, 'manage notify prod --add', [
      [/who is told/, '2'],
      [/push address/, 'http://127.0.0.1:8000/prod'],
      [/arrive\?/, ''],
      [/who else/, ''],
    ]);
    assert.equal(code, 0, out);
    await server.runCrontab();
    assert.deepEqual(heartbeats.counted, ['/prod', '/prod']);
  });

  it('adds a mail in the editor, after a failed test', async () => {
    workbench = await openWorkbench({ env: laptop.env, network: laptop.network });
    await workbench.openView('Cluster Backup');
    const choice = workbench.quickPickItem('SMTP');
    await workbench.clusterPageButton(/^prod/, 'Add Recipient…');
    await choice.waitFor();
    await workbench.screenshotsInThemes('recipient-types');
    await workbench.pick('SMTP');
    await workbench.answer('ops@example.com', { expect: 'send to' });
    await workbench.answer('127.0.0.1:2525', { expect: 'SMTP server' });
    await workbench.answer('backup', { expect: 'the user' });
    await workbench.answer(MAIL_PASSWORD, { expect: 'password of' });
    smtp.isDown = true;
    await workbench.answer('backup@example.com', { expect: 'sender' });
    assert.match(await workbench.dialogText(), /not delivered/);
    await workbench.screenshot('recipient-failed');
    smtp.isDown = false;
    await workbench.answerDialog('Try Again');
    await workbench.pick('add this recipient');
    await workbench.notification('now go to ops@example.com');
    await workbench.screenshot('recipient-added');
    await workbench.pick('Done');
    assert.match(smtp.mails.join(), /prod \(consul\) on web1: test/);
  });

  it('gets a mail from cron, which finds the password', async () => {
    await server.run(`sed -i 's/"address"/"adress"/' ${CONFIG}`);
    await server.runCrontab().catch(() => undefined);
    assert.match(smtp.mails.join(), /on web1: the agent has a problem/);
  });
});
