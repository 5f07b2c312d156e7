import assert from 'node:assert/strict';
import { type MockHeartbeats, startMockHeartbeats } from '../../mocks/heartbeat';
import { type MailServer, startMailServer } from '../../programs/mailServer';
import { type Laptop, startLaptop } from '../../programs/server/laptop';
import { type RunningServer, startServer } from '../../programs/server/server';
import { type RunningMinio, startMinio } from '../../programs/storage/minio';
import { importResticImage } from '../../programs/storage/restic';
import { ADMIN_KEYS } from '../../programs/storage/s3Server';
import { waitFor } from '../../programs/wait';
import { startShop } from '../../support/machines/connectedServer';
import { onLaptop, type Reaction } from '../cli/support/onLaptop';
import { ACCEPT, acceptWith, copiesAt, inSummary } from '../cli/support/setupAnswers';

const PASSPHRASE = 'seven green lamps on a wet roof';
const DISK = '.local/share';
const MINUTE_MS = 60_000;
const BUCKET_KEYS: Reaction[] = [
  [/Access key ID.*: /, ADMIN_KEYS.id],
  [/Secret access key: /, ADMIN_KEYS.secret],
];

const enterAt = (...prompts: RegExp[]): Reaction[] => prompts.map((prompt) => [prompt, '']);

/** Moves the night's backup to the next minute. */
async function beginNight(server: RunningServer): Promise<void> {
  const time = new Date(Date.now() + MINUTE_MS).toISOString().slice(11, 16);
  await server.run(
    `sed -i 's/"at": "..:.."/"at": "${time}"/' .config/cluster-backup/cluster-backup.jsonc`,
  );
}

/** Starts the real cron, which then runs the line of the setup every minute. */
async function startCron(server: RunningServer): Promise<void> {
  await server.run(`crontab -l | sed 's,^[*]/[0-9]*,*,' | crontab -`);
  await server.runAsRoot('rm -f /etc/crontab /etc/cron.d/*; cron </dev/null >/dev/null 2>&1');
}

const until = (what: string, isMet: () => boolean) =>
  waitFor(what, () => Promise.resolve(isMet() || undefined), { timeoutMs: 5 * MINUTE_MS });

/** Each test continues where the previous one ended. */
describe('Two servers with one bucket and the default answers', function () {
  this.timeout(10 * MINUTE_MS);
  let laptop: Laptop;
  let minio: RunningMinio;
  let smtp: MailServer;
  let heartbeats: MockHeartbeats;
  let web1: RunningServer;
  let web2: RunningServer;

  async function run(line: string, reactions?: Reaction[], expected = 0): Promise<string> {
    const { code, out, err } = await onLaptop(laptop, line, reactions);
    assert.equal(code, expected, `${line}\n${out}${err}`);
    return out;
  }

  async function bareServer(name: string): Promise<RunningServer> {
    const server = await startServer(laptop, { name, docker: true });
    for (const port of [Number(new URL(minio.endpoint).port), smtp.port, heartbeats.port])
      await server.reach(port);
    await server.run(`mkdir -p ${DISK}`);
    await server.runAsRoot(`mount -t tmpfs -o size=200m,mode=755,uid=deploy none ${DISK}`);
    return server;
  }

  const recipientsOf = ({ name }: RunningServer): Reaction[] => [
    inSummary('alerts'),
    [/who is told.*: /, 'heartbeat'],
    [/push address.*: /, `${heartbeats.origin}/${name}`],
    [/arrive\?/, ''],
    inSummary('alerts'),
    [/who else.*: /, 'mail'],
    [/send to/, 'ops@example.com'],
    [/Enter the SMTP server/, `127.0.0.1:${smtp.port}`],
    ...enterAt(/the user/, /sender/, /arrive\?/),
  ];

  before(async () => {
    laptop = await startLaptop();
    minio = await startMinio();
    smtp = await startMailServer();
    heartbeats = await startMockHeartbeats();
    web1 = await bareServer('web1');
    web2 = await bareServer('web2');
    for (const server of [web1, web2]) {
      await startShop(server);
      await server.run(`docker exec shop-web-1 sh -c 'echo ${server.name} > /files/owner'`);
    }
  });
  after(async () => {
    await laptop.stop();
    heartbeats.stop();
    await Promise.all([smtp.stop(), minio.stop()]);
  });

  it('are each protected by one backup with a copy, which their user can rehearse', async () => {
    for (const server of [web1, web2]) {
      const shown = await run(`init --server ${server.address}`, [
        ...enterAt(/Install\?/, /Select a cluster/),
        ...copiesAt(`s3://${minio.bucket}/all?endpoint=${minio.endpoint}`),
        ...BUCKET_KEYS,
        ...recipientsOf(server),
        ...acceptWith(PASSPHRASE),
      ]);
      assert.match(shown, /contains .*1 volume/);
      await server.runCrontab();
      assert.match(await run(`--server ${server.name} list --quiet`), /^\w+\n$/);
    }
    assert.match(await run('status'), /web1 +Restorable .* yes +1 [^]*web2 +Restorable .* yes +1 /);
    // It measures the engine's disk, which the server's user can't see here. No registry is in reach.
    await importResticImage(web2.engine ?? assert.fail());
    await run('--server web2 verify docker --restore');
    // On each server, the setup tests the address, and then the schedule tests itself.
    assert.deepEqual(
      smtp.mails.map((mail) => mail.includes('The schedules')),
      [false, true, false, true],
      smtp.mails.join('\n'),
    );
  });

  it('miss the heartbeat of the one that is switched off', async () => {
    heartbeats.counted.length = 0;
    smtp.mails.length = 0;
    await beginNight(web1);
    await web1.stop();
    await beginNight(web2);
    await startCron(web2);
    await until('a heartbeat', () => heartbeats.counted.length > 0);
    assert.deepEqual([heartbeats.counted, smtp.mails], [['/web2'], []]);
  });

  it('send a mail and no heartbeat if a disk is full', async () => {
    await assert.rejects(web2.run(`cat /dev/zero > ${DISK}/filler`), /No space/);
    await beginNight(web2);
    const aboutDisk = /docker \(docker\) on web2[^]*(full|space)/;
    await until('a mail', () => smtp.mails.some((mail) => aboutDisk.test(mail)));
    assert.deepEqual(heartbeats.counted, ['/web2']);
    assert.match(await run('status', undefined, 4), /On the server web2:[^]*(full|space)/);
  });

  it("recover the lost one with its own data, although the other's is newer", async () => {
    const status = await run('status', undefined, 4);
    const [command = status] = /cluster-backup init .*/.exec(status) ?? [];
    const web3 = await bareServer('web3');
    await run(command.replace('USER@NEW_HOST', 'deploy@web3'), [
      [/Install\?/, ''],
      ...BUCKET_KEYS,
      [/only a test/, ''],
      [/Passphrase of/, PASSPHRASE],
      [/Connect as the lost/, 'yes'],
      ...enterAt(/Add "docker"/, /Show the plan/, /Restore the project to .*: /),
      [/to confirm: /, 'docker'],
      ...recipientsOf(web3),
      ACCEPT,
    ]);
    assert.equal(await web3.run('docker exec shop-web-1 cat /files/owner'), 'web1\n');
    assert.match(await run('--server web3 status'), /Restorable/);
  });
});
