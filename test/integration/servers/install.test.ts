import assert from 'node:assert/strict';
import { appendFile, cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { VERSION } from '../../../src/core/version';
import { PROGRAM_FOLDER } from '../../../src/host/environment/userFolders';
import type { ServerConnection } from '../../../src/servers/serverConnection';
import { type Laptop, startLaptop } from '../../programs/server/laptop';
import { COPIES, type RunningServer, startServer } from '../../programs/server/server';
import { expectError } from '../../support/expectError';
import {
  DIST,
  configure,
  handlesOf,
  installOn,
  withConnection,
} from '../../support/machines/connectedServer';

const NIGHTLY = {
  system: 'consul',
  copies: [COPIES],
  policy: { schedules: [{ interval: '1d', count: 7 }] },
};

/** Each test continues where the previous one ended. */
describe('A server without Node.js and restic', function () {
  this.bail(true);
  let laptop: Laptop;
  let server: RunningServer;
  const connected = <T>(use: (connection: ServerConnection) => Promise<T>) =>
    withConnection(server, laptop, use);
  const connect = () => connected((connection) => connection.connect());
  const addStandIn = (name: string, script: string) =>
    writeFile(server.pathOf(`/usr/local/bin/${name}`), `#!/bin/sh\n${script}\n`, { mode: 0o755 });

  before(async () => {
    laptop = await startLaptop();
    server = await startServer(laptop, { consul: true, programs: [] });
    await server.run('cat > .bashrc', 'echo node=v99.0.0; echo Notice >&2; printf "Welcome"');
  });
  after(() => laptop.stop());

  it('reports a missing or released command as such, although its login prints text', async () => {
    await expectError(connect(), 'server.notInstalled');
    await addStandIn(
      'cluster-backup',
      'case $1 in --version) echo 0.4.0 ;; *) echo "Usage: cluster-backup agent [options]" ;; esac',
    );
    await expectError(connect(), 'server.outdated');
  });

  it('is refused if Node.js has no build for it', async () => {
    for (const [name, output] of [
      ['ldd', 'musl libc'],
      ['uname', 'riscv64'],
    ] as const) {
      await addStandIn(name, `echo ${output}`);
      assert.match(
        (await expectError(installOn(server, laptop), 'install.noBuild')).message,
        /with musl|on riscv64/,
      );
      await server.runAsRoot(`rm /usr/local/bin/${name}`);
    }
  });

  it('gets no download that has another checksum', async () => {
    laptop.downloadFaults.node = 'changed';
    await expectError(installOn(server, laptop), 'install.checksum');
    laptop.downloadFaults.node = undefined;
    assert.doesNotMatch(await server.run('ls -A'), /\.local/);
  });

  it('reports a full disk, and keeps no part of the upload', async () => {
    await server.runAsRoot('mkdir .local; mount -t tmpfs -o size=1m none .local');
    assert.match(
      (await expectError(installOn(server, laptop), 'install.failed')).message,
      /No space left/,
    );
    assert.equal(await server.runAsRoot('find .local -type f; umount .local; rmdir .local'), '');
  });

  it('names a home folder from which no program may run', async () => {
    await server.runAsRoot('mkdir .local; mount -t tmpfs -o noexec none .local');
    const { message, next } = await expectError(installOn(server, laptop), 'install.failed');
    assert.match(`${message} ${next}`, /Programs may not run from .*noexec/);
    await server.runAsRoot('umount .local; rmdir .local');
  });

  it('names the library that Node.js lacks on a minimal system', async () => {
    await server.runAsRoot('cd /usr/lib/*-linux-gnu; mv libatomic.so.1 away');
    const { next } = await expectError(installOn(server, laptop), 'install.failed');
    assert.match(next, /^Install libatomic1 /);
    await server.runAsRoot('cd /usr/lib/*-linux-gnu; mv away libatomic.so.1');
  });

  it('names a missing tar', async () => {
    await server.runAsRoot('mv /usr/bin/tar /usr/bin/tar.away');
    const { next } = await expectError(installOn(server, laptop), 'install.failed');
    assert.match(next, /^Install tar with/);
    await server.runAsRoot('mv /usr/bin/tar.away /usr/bin/tar');
  });

  it('gets past a profile that reads a line, and names one that starts another program', async () => {
    const file = server.pathOf(`${server.home}/.bashrc`);
    const before = await readFile(file);
    await writeFile(file, 'exec tty');
    const { next } = await expectError(connect(), 'server.unreachable');
    const [guard = assert.fail(next)] = /\[ -t.*return/.exec(next) ?? [];
    for (const profile of [`${guard}\nexec tty`, 'read answer']) {
      await writeFile(file, profile);
      await expectError(connect(), 'server.outdated');
    }
    await writeFile(file, before);
  });

  it('is installed in one login, also if restic can’t be downloaded', async () => {
    laptop.downloadFaults.restic = 'missing';
    server.link.logins = 0;
    const { lines, warnings } = await installOn(server, laptop);
    assert.match(
      lines.join('\n'),
      /^Update Cluster Backup from 0\.4\.0.*\nDownload Node.*\nDownload restic/,
    );
    assert.match(warnings.join(), /^restic \S+ could not be downloaded/);
    assert.equal(server.link.logins, 1);
    assert.equal(await server.run('cluster-backup --version'), `${VERSION}\n`);
  });

  it('gets restic later, also without bzip2, and then needs nothing', async () => {
    laptop.downloadFaults.restic = undefined;
    await server.runAsRoot('rm /usr/bin/bzip2');
    assert.equal((await installOn(server, laptop)).lines.length, 1);
    assert.match(await server.run(`${PROGRAM_FOLDER}/bin/restic version`), /^restic 0\.18/);
    assert.deepEqual((await installOn(server, laptop)).lines, []);
  });

  it('uses cron if lingering is refused, and makes the first backup with its copy', async () => {
    await addStandIn('systemctl', 'echo LANG=C');
    await addStandIn('loginctl', 'exit 1');
    await configure(server, { plain: NIGHTLY });
    assert.deepEqual(await connected((connection) => connection.call('startSchedules', {})), {
      scheduler: 'cron',
      test: { problems: [] },
    });
    assert.match(await server.run(`ls ${COPIES}/plain`), /\.snap$/m);
  });

  it('keeps all secrets that two people store at the same time', async () => {
    const store = (names: string[]) =>
      connected((connection) =>
        Promise.all(
          names.map((variable) =>
            connection.call('storeSecret', { variable, value: `it's "$${variable}" \\ here` }),
          ),
        ),
      );
    await Promise.all([store(['A', 'B', 'C']), store(['D', 'E', 'F'])]);
    const names = ['A', 'B', 'C', 'D', 'E', 'F'];
    const file = '.config/cluster-backup/secrets.json';
    assert.equal(await server.run(`stat -c %a ${file}`), '600\n');
    const { variables } = JSON.parse(await server.run(`cat ${file}`)) as { variables: object };
    assert.deepEqual(
      variables,
      Object.fromEntries(names.map((name) => [name, `it's "$${name}" \\ here`])),
    );
  });

  it('deletes old builds in an update, but not that of an open connection', async () => {
    const dist = join(laptop.home, 'dist');
    await cp(DIST, dist, { recursive: true, filter: (path) => !path.endsWith('.map') });
    await appendFile(join(dist, 'cli.js'), '\n');
    await connected(async (connection) => {
      await connection.connect();
      // As after two other updates.
      await server.run(
        `cd ${PROGRAM_FOLDER}; mkdir builds/0.1.0_old; sed -i 's/^build=.*/build=0.2.0_old/' cluster-backup`,
      );
      assert.deepEqual((await installOn(server, laptop, dist)).warnings, []);
      assert.notDeepEqual(await connection.call('listActivities', {}), []);
    });
    assert.match(await server.run(`ls ${PROGRAM_FOLDER}/builds`), /^(\S+_[\da-f]{12}\n){2}$/);
  });

  it('runs its schedules after the update, with a secret that was stored after they were set up', async () => {
    await configure(server, {
      plain: NIGHTLY,
      secret: { ...NIGHTLY, encryption: { passphrase: { env: 'A' } } },
    });
    await server.runCrontab();
    assert.match(await server.run(`ls ${COPIES}/secret`), /\.gpg$/m);
  });

  it('has the configuration and secrets of a crontab that a person has written', async () => {
    await server.run(
      'mv .config/cluster-backup/cluster-backup.jsonc own.jsonc; echo a-token > token; crontab -',
      '0 3 * * * TOKEN_FILE=$HOME/token cluster-backup agent --once --config ~/own.jsonc\n',
    );
    await connected(async (connection) => {
      const { configFile, clusters } = await connection.connect();
      assert.deepEqual(
        [configFile, clusters?.[0]?.locations],
        [`${server.home}/own.jsonc`, [COPIES]],
      );
      assert.ok(await handlesOf(connection)('TOKEN'));
    });
  });

  it('says which side to update, and is never downgraded', async () => {
    const replaceProgram = (script: string) =>
      server.run(`cat > ${PROGRAM_FOLDER}/cluster-backup`, `#!/bin/sh\n${script}\n`);
    await replaceProgram('exec missing-node');
    assert.match((await expectError(connect(), 'server.notInstalled')).message, /missing-node/);
    for (const [version, code] of [
      ['0.1.0', 'outdated'],
      ['99.0.0', 'newer'],
    ] as const) {
      await replaceProgram(
        `build=${version}_0\nprintf '${version}\\n\\036{"type":"welcome","version":"${version}"}\\n'`,
      );
      await expectError(connect(), `server.${code}`);
    }
    assert.deepEqual((await installOn(server, laptop)).lines, []);
  });

  it('gets few logins if each one fails', async () => {
    Object.assign(server.link, { state: 'down', logins: 0 });
    await connected(async (connection) => {
      for (let attempt = 0; attempt < 10; attempt++)
        await expectError(connection.connect(), 'server.unreachable');
    });
    server.link.state = 'up';
    assert.equal(server.link.logins, 4);
  });

  it('tells a refused key, a changed host key, an unknown one and a missing ssh apart', async () => {
    await server.run('rm .ssh/authorized_keys');
    await expectError(connect(), 'server.denied');
    const [host = ''] = (await readFile(laptop.knownHosts, 'utf8')).split(' ');
    await writeFile(laptop.knownHosts, `${host} ${await readFile(`${laptop.key}.pub`, 'utf8')}`);
    assert.match((await expectError(connect(), 'server.hostKey')).message, /has changed/);
    await writeFile(laptop.knownHosts, '');
    assert.match((await expectError(connect(), 'server.hostKey')).message, /not trusted yet/);
    const withoutSsh = { home: laptop.home, env: { PATH: laptop.home } };
    assert.match(
      (await expectError(installOn(server, withoutSsh), 'server.unreachable')).next,
      /^Install ssh/,
    );
  });
});
