import assert from 'node:assert/strict';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { backupFolderOptions } from '../../../src/runtime/storage/backupFolderOptions';
import { textAt } from '../../../src/systems/shared/jsonValues';
import { startConsul } from '../../programs/consul/server';
import { exists, repositoryRoot, temporaryFolder } from '../../programs/folders';
import { httpRequest } from '../../programs/http';
import { freePort } from '../../programs/ports';
import { run } from '../../programs/processes';
import { ensureRcloneOf } from '../../programs/storage/rclone';
import { waitFor } from '../../programs/wait';
import { parseMetrics } from '../../unit/cli/agent/exposition';
import { parseSystemdVariables } from '../../../src/host/environment/assignments';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { type FaultProxy, startFaultProxy } from '../../support/faultProxy';
import { startSystemdMachine, type SystemdMachine } from '../../support/machines/systemdMachine';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { outputSchemas } from '../cli/support/outputSchemas';
import { silentLog } from '../operations/support';
import { AGENT_WAIT } from './support/runningAgent';

const TOKEN = '3c0d4b51-7a7e-4f0c-9a53-6f0e2b1d7c94';
const SECRET = 'CLUSTER_BACKUP_SECRET_PROD_TOKEN';
const UNIT = 'cluster-backup-agent';
/** An unprivileged account that every Debian has. */
const ACCOUNT = { name: 'daemon', id: 1 };
/** Paths on the systemd machine. */
const MACHINE_PATHS = {
  node: '/srv/node',
  program: '/srv/program',
  place: '/srv/place',
  rclone: '/srv/rclone',
  consul: '/srv/consul',
};
/** The account owns the folder, so only the unit prevents writing to it. */
const HOOK =
  'echo yes > home/state/inside; echo yes > beside-the-vault || echo no > home/state/refused; ' +
  'echo yes > home/state/through';

describe('The agent as a service of systemd', function () {
  this.timeout(600_000);
  const ends: (() => Promise<void>)[] = [];
  let proxy: FaultProxy;
  let machine: SystemdMachine;
  let at: CliWorkspace;
  let port: number;

  before(async () => {
    const folder = await temporaryFolder('systemd');
    ends.push(() => folder.remove());
    const consul = await startConsul({ acl: { masterToken: TOKEN } });
    ends.push(() => consul.stop());
    proxy = await startFaultProxy(consul.address);
    ends.push(() => proxy.close());
    port = await freePort();
    const here = { program: join(folder.path, 'program'), place: join(folder.path, 'place') };
    // Makes the copy readable for every account, whatever the modes of this clone.
    const copy = 'umask 022; cp -r --no-preserve=mode "$1" "$2"';
    await run('sh', ['-ec', copy, 'copy', join(repositoryRoot, 'dist'), here.program]);
    at = new CliWorkspace(here.place, { [SECRET]: TOKEN });
    await at.configure({
      prod: {
        system: 'consul',
        address: proxy.address,
        token: { secret: 'prod.token' },
        policy: {
          schedules: [{ interval: '3s', count: 5 }],
          after: [{ command: ['sh', '-c', HOOK] }],
        },
      },
    });
    machine = await startSystemdMachine({
      [process.execPath]: MACHINE_PATHS.node,
      [here.program]: MACHINE_PATHS.program,
      [consul.program]: MACHINE_PATHS.consul,
      [here.place]: MACHINE_PATHS.place,
      [await ensureRcloneOf('sid')]: MACHINE_PATHS.rclone,
    });
    ends.push(() => machine.stop());
  });
  after(async () => {
    for (const end of ends.reverse()) await end();
  });

  afterEach(async function () {
    if (this.currentTest?.state === 'failed') console.log(await machine.journal());
  });

  const inShell = (script: string, ...args: string[]) =>
    machine.run('sh', '-ec', script, 'sh', ...args);

  /** Generates a unit on that machine and follows the instructions in its comments. */
  const install = async (args: string[], shell: string[] = []): Promise<string> => {
    const unit = await machine.run(
      'env',
      `CLUSTER_BACKUP_HOME=${MACHINE_PATHS.place}/home`,
      ...shell,
      MACHINE_PATHS.node,
      `${MACHINE_PATHS.program}/cli.js`,
      'agent',
      'unit',
      'systemd',
      ...args,
      '--config',
      `${MACHINE_PATHS.place}/clusters.jsonc`,
      '--listen',
      `127.0.0.1:${port}`,
    );
    assert.ok(!unit.includes(TOKEN));
    await inShell(`printf %s "$1" > /etc/systemd/system/${UNIT}.service`, unit);
    const folders = unit.split('\n').flatMap((line) => /^# {8}(\/.*)$/.exec(line)?.[1] ?? []);
    assert.equal(folders.length, 3, unit);
    await machine.run('mkdir', '-p', ...folders);
    return unit;
  };
  const property = async (name: string): Promise<string> =>
    (await machine.run('systemctl', 'show', '--value', `--property=${name}`, UNIT)).trim();
  const done = async (): Promise<number> => {
    const { body } = await httpRequest(`http://127.0.0.1:${port}/metrics`);
    const { samples } = parseMetrics(body.toString());
    return samples.get('cluster_backup_runs_total{cluster="prod",result="done"}') ?? 0;
  };
  const aBackup = () =>
    waitFor('a backup', async () => ((await done()) > 0 ? true : undefined), AGENT_WAIT);
  const inTheMiddle = async () => {
    proxy.inject(
      { kind: 'stall', after: 500 },
      { when: (method, path) => method === 'GET' && path.startsWith('/v1/snapshot') },
    );
    await waitFor('a backup under way', async () => (await partials()).length > 0 || undefined, {
      ...AGENT_WAIT,
    });
  };
  const state = (name: string) => join(at.folder, 'home', 'state', name);
  const partials = async () =>
    (await at.backupFolderFiles()).filter((name) => name.includes('.partial'));

  /** Runs the command that the unit prints, as its user. */
  const storeToken = (unit: string, variable: string) => {
    const [, command = ''] =
      /^# Store these secrets.*? with: (.*)/m.exec(unit) ?? assert.fail(unit);
    const [, user = ''] = /^User=(.*)/m.exec(unit) ?? [];
    const script = 'setpriv --reuid "$1" --regid "$1" --clear-groups env "$2" sh -c "$3"';
    return inShell(script, user, `${variable}=${TOKEN}`, command);
  };

  it('reads the secrets of an earlier release as systemd does', async () => {
    const values = [
      'a whole sentence ',
      '"a$b \\$c \\d \\""',
      "it's # all",
      ' \'a\\b\' "c" d\\e',
      '"two\nlines"',
      'a\\\nb',
      'dos\r',
    ];
    const text = `${values.map((value, index) => `V${index}=${value}\n`).join('')}export V9=ignored\n`;
    const unit =
      "[Service]\nType=oneshot\nEnvironmentFile=/run/given\nExecStart=/bin/sh -c 'env -0 >/run/seen'\n";
    const seen = await inShell(
      'printf %s "$1" >/run/given; printf %s "$2" >/etc/systemd/system/seen.service; systemctl start seen; cat /run/seen',
      ...[text, unit],
    );
    assert.deepEqual(
      [...parseSystemdVariables(text)].map((variable) => variable.join('=')),
      seen
        .split('\0')
        .filter((entry) => /^V\d/.test(entry))
        .sort(),
    );
  });

  it('starts and makes backups within the restrictions of the unit', async () => {
    const unit = await install(['--run-as', ACCOUNT.name]);
    await machine.run('chown', '-R', ACCOUNT.name, MACHINE_PATHS.place);
    await storeToken(unit, SECRET);
    await machine.run('systemctl', 'daemon-reload');
    await machine.run('systemctl', 'enable', '--now', UNIT);
    await aBackup();
    const status = await machine.run('systemctl', '--no-pager', 'status', UNIT);
    assert.match(status, /Active: active \(running\)/);
    assert.match(await machine.journal(), /Metrics and health: http/);
    assert.ok(!`${status}${await machine.journal()}`.includes(TOKEN));

    const pid = await property('MainPID');
    assert.equal(await machine.run('stat', '-c', '%U', `/proc/${pid}`), `${ACCOUNT.name}\n`);
    const backups = await openBackupFolder(backupFolderOptions(at.backupFolder, silentLog)).list(
      'prod',
    );
    const paths = backups.map(({ path }) => path).sort();
    const file = await stat(paths.at(-1) ?? '');
    assert.equal(file.uid, ACCOUNT.id);
    assert.equal(file.mode & 0o777, 0o600);
    const { activities } = outputSchemas.activities.parse(await at.json(['manage', 'activities']));
    assert.ok(activities.some(({ kind, state }) => kind === 'backup' && state === 'done'));

    // A hook may write where the agent may, and nowhere else.
    await waitFor(
      'the hook',
      async () => (await exists(state('through'))) || undefined,
      AGENT_WAIT,
    );
    assert.ok(await exists(state('inside')));
    assert.ok(await exists(state('refused')));
    assert.ok(!(await exists(join(at.folder, 'beside-the-vault'))));
    assert.match(unit, /^ProtectSystem=strict$/m);
  });

  it('restarts after it is killed during a backup, and cleans up', async () => {
    await inTheMiddle();
    const killed = await property('MainPID');
    await machine.run('systemctl', 'kill', '--signal=SIGKILL', UNIT);
    proxy.inject(undefined);
    await waitFor(
      'it to be started again',
      async () => {
        const pid = await property('MainPID');
        const active = await property('ActiveState');
        return (active === 'active' && pid !== '0' && pid !== killed) || undefined;
      },
      AGENT_WAIT,
    );
    assert.equal(await property('NRestarts'), '1');
    await aBackup();
    const { activities } = outputSchemas.activities.parse(await at.json(['manage', 'activities']));
    assert.ok(activities.some(({ kind, state: s }) => kind === 'backup' && s === 'interrupted'));
  });

  it('exits cleanly when it is stopped during a backup, and leaves no partial file', async () => {
    await inTheMiddle();
    await machine.run('systemctl', 'stop', UNIT);
    proxy.inject(undefined);
    assert.equal(await property('ActiveState'), 'inactive');
    assert.equal(await property('Result'), 'success', 'not ended by force');
    assert.equal(await property('ExecMainStatus'), '0');
    assert.deepEqual(await partials(), []);
    assert.match((await machine.journal()).trimEnd(), /The agent has stopped/);
  });

  it('takes its secrets from credentials, and as root writes to the backup folder of another account', async () => {
    await install(['--credentials', '--run-as', 'root']);
    await inShell(
      `umask 077; mkdir -p /etc/cluster-backup/secrets; printf %s "$2" > "/etc/cluster-backup/secrets/$1"`,
      SECRET,
      TOKEN,
    );
    await machine.run('rm', `${MACHINE_PATHS.place}/home/secrets.json`);
    await machine.run('systemctl', 'daemon-reload');
    await machine.run('systemctl', 'start', UNIT);
    await aBackup();
    await machine.run('systemctl', 'stop', UNIT);
    assert.equal(await property('Result'), 'success');
  });

  it('reports a new location that its unit does not let it write to', async () => {
    const policy = { schedules: [{ interval: '1y', count: 5 }] };
    const prod = { system: 'consul', address: proxy.address, token: { secret: 'prod.token' } };
    await machine.run('systemctl', 'start', UNIT);
    await aBackup();
    await at.configure({ prod: { ...prod, policy, copies: ['/etc/copies'] } });
    // With another state folder, as another user has.
    const findReason = () =>
      inShell(
        'CLUSTER_BACKUP_HOME="$3/status" "$1" "$2/cli.js" status --offline --json --config "$3/clusters.jsonc" | grep "schedules failed.*/etc/copies.*read-only"',
        ...[MACHINE_PATHS.node, MACHINE_PATHS.program, MACHINE_PATHS.place],
      );
    assert.ok(await waitFor('the failed test', findReason, AGENT_WAIT));
    await machine.run('systemctl', 'stop', UNIT);
  });

  it("has the shell's variables, lets rclone update its configuration, and copies to a disk that is mounted later", async () => {
    const disk = '/run/usb';
    const remote = '/run/remote';
    const rcloneConfig = '/etc/rclone/rclone.conf';
    const renew = ['rclone', 'config', 'update', 'far', 'description', 'renewed'];
    await at.configure({
      prod: {
        system: 'consul',
        encryption: 'none',
        copies: [`${disk}/copies`, 'rclone:far:'],
        policy: { schedules: [{ interval: '3s', count: 5 }], after: [{ command: renew }] },
      },
    });
    await inShell(
      `mkdir "$1" "$2" /etc/rclone; chmod 555 "$1"; chown daemon "$2"
       printf '[far]\\ntype = alias\\nremote = %s\\n' "$2" > "$3"; chown -R daemon /etc/rclone "$4"`,
      ...[disk, remote, rcloneConfig, MACHINE_PATHS.place],
    );
    const unit = await install(
      ['--run-as', ACCOUNT.name],
      [
        `PATH=${MACHINE_PATHS.rclone}:/usr/bin:/bin`,
        `RCLONE_CONFIG=${rcloneConfig}`,
        `CONSUL_HTTP_ADDR=${proxy.address}`,
        `CONSUL_HTTP_TOKEN=${TOKEN}`,
      ],
    );
    assert.match(unit, /^# {3}CONSUL_HTTP_TOKEN: as in this shell$/m);
    await storeToken(unit, 'CONSUL_HTTP_TOKEN');
    await machine.run('systemctl', 'daemon-reload');
    await machine.run('systemctl', 'start', UNIT);
    const eventually = (what: string, script: string, path: string) =>
      waitFor(what, () => inShell(script, path).then(() => true), AGENT_WAIT);
    const aCopyIn = (folder: string) =>
      eventually(`a copy in ${folder}`, 'ls "$1"/prod/*.manifest.json', folder);
    await aCopyIn(remote);
    await machine.run('mount', '-t', 'tmpfs', 'none', disk);
    await eventually('the new configuration', 'grep renewed "$1"', rcloneConfig);
    await aCopyIn(`${disk}/copies`);
    await inShell('umount --lazy "$1"; mount -t tmpfs none "$1"; touch "$1/second"', disk);
    assert.match(
      await machine.run('ls', `/proc/${await property('MainPID')}/root${disk}`),
      /second/,
    );
    await machine.run('systemctl', 'stop', UNIT);
  });

  for (const account of [ACCOUNT.name, 'root'])
    it(`isolates the Consul of a rehearsal, and shares its backups with a group, as ${account}`, async () => {
      const shared = `/run/shared-${account}`;
      const bin = `/run/bin-${account}`;
      const name = `of-${account}`;
      const policy = { schedules: [{ interval: '3s', count: 50 }], rehearse: { every: '1d' } };
      await at.configure({
        [name]: { system: 'consul', address: proxy.address, backupFolder: shared, policy },
      });
      const marking = `#!/bin/sh\n[ "$1" != agent ] || touch ${shared}/mark\nexec ${bin}/real "$@"\n`;
      await inShell(
        `mkdir -m 2770 "$1"; chgrp daemon "$1"; mkdir -m 755 "$2"
         printf %s "$3" > "$2/consul"; cp "$4" "$2/real"; chmod 755 "$2"/*`,
        ...[shared, bin, marking, MACHINE_PATHS.consul],
      );
      const variables = [`CONSUL_HTTP_ADDR=${proxy.address}`, `CONSUL_HTTP_TOKEN=${TOKEN}`];
      const unit = await install(
        ['--run-as', account],
        [`PATH=${bin}:/usr/bin:/bin`, ...variables],
      );
      await machine.run('chown', '-R', ACCOUNT.name, MACHINE_PATHS.place);
      await storeToken(unit, 'CONSUL_HTTP_TOKEN');
      await machine.run('systemctl', 'daemon-reload');
      await machine.run('systemctl', 'restart', UNIT);
      const readRehearsed = () =>
        inShell(`cat "$(grep -l '"drill"' "$1"/*.manifest.json)"`, `${shared}/${name}`);
      const manifest = await waitFor('a rehearsal', readRehearsed, AGENT_WAIT);
      await machine.run('systemctl', 'stop', UNIT);
      assert.deepEqual(
        {
          result: textAt(JSON.parse(manifest), 'drill', 'result'),
          isMarked: (await machine.run('ls', shared)).includes('mark'),
          mode: await machine.run('stat', '--printf', '%a', `${shared}/${name}`),
        },
        { result: 'ok', isMarked: false, mode: '2770' },
      );
    });
});
