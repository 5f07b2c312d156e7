import assert from 'node:assert/strict';
import { join } from 'node:path';
import { VERSION } from '../../../../src/core/version';
import { waitFor } from '../../../programs/wait';
import { FIRST_NODE, NODE_VERSIONS, OwnerMachine, PATIENCE, type Scheduler } from './ownerMachine';
import { PASSPHRASE_VARIABLE, type Site, startSite } from './site';
import { expectRisk, expectStatus } from './status';

const CONFIGURATION = '.config/cluster-backup/cluster-backup.jsonc';
const NEXT_RELEASE = VERSION.replace(/\d/, '9');
const TEST_MAIL = /^Subject: .*test notification/m;
const SOLVED_MAIL = /^Subject: .*problem solved/m;

/** Defines a test for each event of a year. Each builds on those before, and the quiet nights between them are left out. */
export function playYear(
  scheduler: Scheduler,
  setUp: (machine: OwnerMachine) => Promise<void>,
): void {
  let site: Site;
  let machine: OwnerMachine;
  let clone: OwnerMachine | undefined;
  let release = VERSION;
  let nights = 0;
  let hasFailed = false;

  const event = (title: string, play: () => Promise<void>) =>
    it(title, play).timeout(3 * PATIENCE.timeoutMs);
  const configure = (text = site.configuration()) => machine.writeAsUser(CONFIGURATION, text);

  async function reboot() {
    await machine.shutDown();
    await machine.boot();
  }

  async function passNight(target = machine) {
    await site.changeData();
    await target.nextNight();
  }

  /** Today's backup and its copies open, the heartbeat was called once for it, and the status is green. */
  async function expectBackup() {
    const manifest = await site.openBackup(machine);
    for (const location of site.settings.copies) await site.openBackup(machine, location);
    assert.equal(manifest.verification.by, release);
    nights += 1;
    await waitFor('the heartbeat', () => site.heartbeats() >= nights || undefined, PATIENCE);
    const status = await expectStatus(machine, ({ verdict, schedule, exitCode }) => {
      assert.deepEqual(verdict, { state: 'restorable', backupId: manifest.id, reasons: [] });
      assert.equal(schedule?.runner, scheduler === 'cron' ? 'once' : 'agent');
      assert.equal(schedule.version, release);
      assert.equal(schedule.test?.result, 'passed');
      assert.equal(schedule.test.user, 'ops');
      assert.equal(exitCode, 0);
    });
    assert.equal(site.heartbeats(), nights);
    return status;
  }

  async function expectQuietNight() {
    await passNight();
    const status = await expectBackup();
    const alarms = site.mail.mails.filter(
      (text) => !TEST_MAIL.test(text) && !SOLVED_MAIL.test(text),
    );
    assert.deepEqual(alarms, []);
    return status;
  }

  /** The work of the failed night is made up for, and the recipients are told. */
  async function expectRecovery() {
    await machine.nextQuarterHour();
    await expectBackup();
    await site.mailsAbout(SOLVED_MAIL);
    site.mail.mails.length = 0;
  }

  before(async () => {
    site = await startSite();
    machine = new OwnerMachine(join(site.folder, 'disk'), scheduler);
    await machine.create('web1');
    await machine.install(FIRST_NODE, release);
  });
  after(async () => {
    await clone?.shutDown();
    await machine.shutDown();
    await site.stop();
  });
  beforeEach(() => {
    assert.ok(!hasFailed, 'An earlier event has failed.');
    site.mail.mails.length = 0;
  });
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    hasFailed = true;
    console.log(await (clone ?? machine).journal(), ...site.mail.mails);
  });

  event('backs up after the setup', async () => {
    await site.changeData();
    await configure();
    await setUp(machine);
    await expectBackup();
    await expectQuietNight();
  });

  event('copies to the folder of a joined group, or names a step that helps', async () => {
    await machine.joinGroup('archive');
    await machine.asUser('mkdir /var/archive/copies');
    site.settings.copies.push('/var/archive/copies');
    await configure();
    // Cron reads the groups for each job. A user's service manager keeps those of its start.
    if (scheduler === 'systemd') {
      await passNight();
      await site.openBackup(machine);
      await site.mailsAbout(/\/var\/archive/);
      const { verdict } = await expectRisk(machine, 'testFailed');
      const advice = verdict.reasons[0]?.next ?? '';
      const step = /"sudo ([^"]+)"/.exec(advice)?.[1];
      assert.ok(step, advice);
      await machine.asRoot(step);
      await expectRecovery();
    }
    const { schedule } = await expectQuietNight();
    assert.ok(schedule?.test?.groups.includes('archive'));
  });

  event('sends one test to a new recipient', async () => {
    site.settings.recipients.push('bob@example.com');
    await configure();
    await expectQuietNight();
    const tests = await site.mailsAbout(TEST_MAIL, ['bob@example.com']);
    assert.equal(tests.length, 1);
  });

  // For a schedule of an earlier release, this is the step of the upgrade.
  event('keeps its secrets when it is set up again', async () => {
    await machine.asUser('cluster-backup agent start');
    await site.mailsAbout(TEST_MAIL);
    await expectQuietNight();
  });

  event('encrypts with all of a new passphrase that has quotes, spaces and "$"', async () => {
    site.settings.passphrase = `it's "kV7 #mQ2x$Lp9" \\n $HOME 100%`;
    await machine.asUser(
      `${PASSPHRASE_VARIABLE}="$1" cluster-backup manage passphrase prod --change`,
      site.settings.passphrase,
    );
    await expectQuietNight();
  });

  event('runs a new release below a new Node.js, without any command', async () => {
    release = NEXT_RELEASE;
    await machine.install('v26.2.0', release);
    if (scheduler === 'systemd') await machine.waitForLog(`The agent of Cluster Backup ${release}`);
    await expectQuietNight();
  });

  event('backs up after the old Node.js is deleted, and after a reboot', async () => {
    await machine.asUser('rm -r "$1"', `${NODE_VERSIONS}/${FIRST_NODE}`);
    await expectQuietNight();
    await reboot();
    await expectQuietNight();
  });

  event('mails a typo after a reboot, and goes on after its correction', async () => {
    await configure(site.configuration().replace('"count":30', '$&,,'));
    await reboot();
    await passNight();
    await site.mailsAbout(/cluster-backup\.jsonc/);
    await assert.rejects(
      machine.asUser('cluster-backup status --json'),
      /ended with 2:[^]*"config\./,
    );
    assert.equal(site.heartbeats(), nights);
    await configure();
    await expectRecovery();
    await expectQuietNight();
  });

  event('mails a failed backup once the mail server is back', async () => {
    site.mail.isDown = true;
    await site.consul.stopServer(0);
    await machine.nextNight();
    await expectRisk(machine, 'undelivered');
    site.mail.isDown = false;
    await machine.nextQuarterHour();
    const failures = await site.mailsAbout(/^Subject: .*backup failed/m);
    assert.equal(failures.length, site.settings.recipients.length);
    for (const text of failures) assert.ok(text.includes(new URL(site.consul.address).host), text);
    assert.equal(site.heartbeats(), nights);
    await site.consul.startServer(0);
    await site.consul.waitForLeader(PATIENCE.timeoutMs);
    await expectRecovery();
    await expectQuietNight();
  });

  event('does not let a clone hide that the original is off', async () => {
    await machine.shutDown();
    clone = await machine.clone('web2');
    await clone.boot();
    await passNight(clone);
    const { id } = await site.openBackup(clone);
    await site.mailsAbout(/^Subject: .* on web2: [^]*heartbeat/m);
    await expectStatus(clone, ({ verdict }) =>
      assert.deepEqual(verdict, { state: 'restorable', backupId: id, reasons: [] }),
    );
    await clone.shutDown();
    clone = undefined;
    assert.equal(site.heartbeats(), nights);
    site.mail.mails.length = 0;
    await machine.boot();
    await expectQuietNight();
  });
}
