import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { chmod, mkdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type RunningEngine, startEngine } from '../../programs/docker/engine';
import { context, expectError, save, AdapterFixture } from './support/adapterFixture';
import { runPrinted } from '../cli/support/docsCommands';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { waitFor } from '../../programs/wait';
import { ensureDebianPackage } from '../../programs/debian';
import { ensureGpg } from '../../programs/tools/gpg';
import { noLog } from '../../programs/log';
import { linesOf, printedBlock, printedSection } from '../../support/printedCommands';

const run = promisify(execFile);
const PAGE = join(__dirname, '../../../../docs/swarm-recovery.md');

describe('Docker Swarm: the Raft state, with the manual commands of docs/swarm-recovery.md @repeatable', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let station: AdapterFixture;
  let swarm: string;
  const id = async () => (await engine.docker('info', '-f', '{{.Swarm.Cluster.ID}}')).trim();

  beforeEach(async () => {
    station = await AdapterFixture.make();
    engine = await startEngine({ hostname: 'node1' });
    await engine.importBusybox('shell:1');
    await engine.docker('swarm', 'init', '--advertise-addr', engine.address);
    await engine.docker('service', 'create', '--quiet', '--detach', '--name', 'web', 'shell:1');
    swarm = await id();
    const programs = join(engine.folder, 'programs');
    await mkdir(programs);
    const docker = join(programs, 'docker');
    await writeFile(docker, `#!/bin/sh\nexec ${engine.cli} -H ${engine.host} "$@"\n`);
    await chmod(docker, 0o755);
  });
  afterEach(async () => {
    await station.remove();
    await engine.stop();
  });

  /** Runs the commands verbatim, except for placeholders and systemd commands. */
  async function follow(commands: string, file: string): Promise<string> {
    let last = '';
    const said = commands
      .replaceAll('/var/lib/docker', engine.dataRoot)
      .replaceAll('ADDRESS', engine.address)
      .replace(/\bFILE\b|swarm-MANAGER\.tar/g, file);
    for (const line of said.trim().split('\n')) {
      if (line.startsWith('systemctl stop')) await engine.stopDaemon();
      else if (line.startsWith('systemctl start')) await engine.startDaemon();
      else if (line.startsWith('systemctl restart')) {
        await engine.stopDaemon();
        await engine.startDaemon();
      } else {
        const env = {
          ...process.env,
          GNUPGHOME: engine.folder,
          PATH: `${engine.folder}/programs:${process.env['PATH']}`,
        };
        const script = `umask 022; ${line}`;
        const give = () => run('sh', ['-ec', script], { cwd: engine.folder, env });
        for (let isDone = false; !isDone;) {
          try {
            last = (await give()).stdout;
            isDone = true;
          } catch (error) {
            // As the page says.
            if (!/file already locked|address already in use/.test(String(error))) throw error;
            await pause(1000);
          }
        }
      }
    }
    return last;
  }

  async function assertOriginalSwarm(listed: string): Promise<void> {
    assert.match(listed, /\bweb\b/);
    assert.equal(await id(), swarm);
    assert.equal((await stat(join(engine.dataRoot, 'swarm'))).mode & 0o777, 0o700);
  }

  /** Simulates replacing a lost machine with a new one. */
  async function replaceMachine(): Promise<void> {
    await engine.docker('swarm', 'leave', '--force');
    await engine.docker('swarm', 'init', '--advertise-addr', engine.address);
    assert.notEqual(await id(), swarm);
  }

  it('is copied to a file that only root can read, which restores the original swarm', async () => {
    const nodes = await follow(
      printedBlock('docs/swarm-recovery.md', 'By hand, without autolock'),
      '',
    );
    assert.match(nodes, /node1/);
    const { stdout } = await run('sh', ['-c', 'ls swarm-*.tar'], { cwd: engine.folder });
    const copy = join(engine.folder, stdout.trim());
    assert.equal((await stat(copy)).mode & 0o777, 0o600);
    await replaceMachine();
    await assertOriginalSwarm(
      await follow(printedBlock('docs/swarm-recovery.md', 'If no manager is left'), copy),
    );
  });

  it('is unlocked by hand and by the command line', async () => {
    const page = await readFile(PAGE, 'utf8');
    const inline = (command: string) => {
      assert.ok(page.includes(`\`${command}\``), command);
      return follow(command.replace('NODE', 'node1'), '');
    };
    await inline('docker swarm join-token --rotate worker');
    await inline('docker swarm join-token --rotate manager');
    await inline('docker node update --label-add KEY=VALUE NODE');
    assert.match(await inline('docker swarm join-token manager'), /docker swarm join --token/);
    const key = /SWMKEY\S+/.exec(await inline('docker swarm update --autolock=true'))?.[0] ?? '';
    const head = printedBlock('docs/swarm-recovery.md', 'With autolock #2');
    await waitFor(
      'the locked key',
      async () => (await follow(head, '')).includes('BEGIN ENCRYPTED PRIVATE KEY') || undefined,
      { timeoutMs: 30_000 },
    );
    const unlock = printedBlock('docs/swarm-recovery.md', 'With autolock');
    await follow(unlock.replace('docker swarm unlock', `echo ${key} | $&`), '');
    await follow('systemctl restart docker', '');
    const at = new CliWorkspace(join(engine.folder, 'operator'), { UNLOCK_KEY: key });
    await at.configure({ prod: { system: 'swarm', host: engine.host } });
    const calls = linesOf(printedSection('docs/swarm-recovery.md', 'Recover the quorum'));
    // This swarm has its quorum, so it must not be rebuilt.
    const rebuilds = (call: string) => call.includes('forceNewCluster');
    await runPrinted(
      at,
      calls.filter((call) => !rebuilds(call)),
    );
    await assert.rejects(runPrinted(at, calls.filter(rebuilds)), /quorum/i);

    for (const name of ['cryptography', 'nacl']) {
      assert.ok(page.includes(`python3-${name}`));
      await ensureDebianPackage(`python3-${name}`, `/usr/lib/python3/dist-packages/${name}`, noLog);
    }
    await writeFile(join(engine.folder, 'open.py'), /```python\n([^]*?)```/.exec(page)?.[1] ?? '');
    // Without a terminal, the script reads the key from its input.
    const open = `echo ${key} | setsid -w /usr/bin/python3 open.py /var/lib/docker/swarm/certificates/swarm-node.key`;
    await follow(`systemctl restart docker\n${open}\nsystemctl restart docker`, '');
    await inline('docker swarm update --autolock=false');
    assert.equal(await id(), swarm);
  });

  it('is rebuilt on the remaining manager, and the other managers rejoin', async () => {
    const other = await startEngine({ hostname: 'node2' });
    try {
      const token = async () =>
        (await engine.docker('swarm', 'join-token', '--quiet', 'manager')).trim();
      await other.docker('swarm', 'join', '--token', await token(), `${engine.address}:2377`);
      await other.stopDaemon();
      await follow(printedBlock('docs/swarm-recovery.md', 'By hand, without autolock'), '');
      const remove = printedBlock('docs/swarm-recovery.md', 'By hand, without autolock #2');
      const again = printedBlock('docs/swarm-recovery.md', 'By hand, without autolock #3');
      const entries = await engine.docker('node', 'ls', '--format', '{{.Hostname}} {{.ID}}');
      const gone = /^node2 (\S+)$/m.exec(entries)?.[1];
      assert(gone !== undefined, entries);
      await follow(remove.replace('NODE', gone), '');
      await other.startDaemon();
      for (const line of again.trim().split('\n')) {
        const words = line.replace('TOKEN', await token()).replace('ADDRESS', engine.address);
        await other.docker(...words.split(' ').slice(1));
      }
      const managers = await engine.docker(
        'node',
        'ls',
        '--format',
        '{{.Hostname}} {{.ManagerStatus}}',
      );
      assert.match(managers, /^node2 Reachable$/m);
      assert.equal(await id(), swarm);
    } finally {
      await other.stop();
    }
  });

  it('is extracted from a backup, and restores the original swarm', async () => {
    const saved = await save(station.adapter({ host: engine.host }), {
      mode: 'live',
      scope: { parts: ['raft'] },
    });
    assert.ok(saved.notes.some((note) => note.includes(`node1 at ${engine.address}`)));
    const file = join(engine.folder, 'backup.swarm.tar');
    await writeFile(file, saved.bytes, { mode: 0o600 });
    await replaceMachine();
    const commands = printedBlock('docs/swarm-recovery.md', 'If no manager is left #2');
    await assertOriginalSwarm(await follow(commands, file));

    // Follows the instructions in the error message.
    await engine.stopDaemon();
    const swarmFolder = join(engine.dataRoot, 'swarm');
    await ensureGpg();
    const gpgSettings = 'batch\nno-autostart\npinentry-mode loopback\npassphrase for-tests\n';
    await writeFile(join(engine.folder, 'gpg.conf'), gpgSettings);
    const { createMessage, encrypt } = await import('openpgp');
    const message = await createMessage({ binary: new Uint8Array(saved.bytes) });
    await writeFile(
      file,
      (await encrypt({ message, passwords: ['for-tests'], format: 'binary' })) as Uint8Array,
    );
    // The state that is backed up below comes out of the encrypted file.
    await follow(
      `rm -r ${swarmFolder}/*\n${printedBlock('docs/swarm-recovery.md', 'If no manager is left #3')}`,
      file,
    );
    const adapter = station.adapter({ host: engine.host, swarmFolder });
    const whole = { parts: ['definitions', 'volumes', 'raft'] };
    const error = await expectError(
      adapter.backup({ mode: 'live', scope: whole }, context()),
      'docker.unreachable',
    );
    assert.match(error.next, /--part raft --no-part definitions --no-part volumes.*swarmFolder/);
    const cold = await save(adapter, { mode: 'live', scope: { parts: ['raft'] } });
    assert.ok(cold.notes.some((note) => note.includes(`at ${engine.address}`)));

    const cli = new CliWorkspace(join(engine.folder, 'operator'));
    await cli.configure({ prod: { system: 'swarm', host: engine.host, swarmFolder } });
    // The engine is already stopped.
    const backUp = printedBlock('docs/swarm.md', 'Back up the Raft state', { systemctl: 'true' });
    assert.match(await runPrinted(cli, [backUp]), /Backed up "prod"/);
  });
});
