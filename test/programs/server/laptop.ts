import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { windowEnvironment } from '../../support/machines/isolation';
import { ensureDebianPackage } from '../debian';
import { waitUntilReady } from '../docker/labNetwork';
import { repositoryRoot, temporaryFolder } from '../folders';
import { type Log, noLog } from '../log';
import { MissingPart } from '../missingPart';
import { installedNode, run, startProcess } from '../processes';
import { startRelay } from '../relay';
import { startDownloadSite } from './downloadSite';

export type Laptop = Awaited<ReturnType<typeof startLaptop>>;

const BOOT =
  'hostname laptop; ip link set lo up; mount -t tmpfs none /run; echo ready; exec sleep infinity';

/** Starts a machine that reaches only its servers (`startServer`), and a stand-in for download sites. */
export async function startLaptop(log: Log = noLog) {
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    throw new MissingPart('sshd', 'A private server needs Linux and root.');
  const ssh = await ensureDebianPackage('openssh-client', 'ssh', log);
  await ensureDebianPackage('iproute2', 'ip', log);
  const folder = await temporaryFolder('laptop');
  const at = (path: string) => join(folder.path, path);
  const holder = startProcess('unshare', ['--net', '--uts', '--mount', 'sh', '-ec', BOOT]);
  await waitUntilReady(holder, 'the namespaces of a laptop');
  const network = holder.pid;
  const downloads = await startDownloadSite();
  const { port } = downloads;
  const relay = await startRelay(folder.path, { network, port }, { port }, log);

  for (const path of ['home/.ssh', 'bin', 'copies']) await mkdir(at(path), { recursive: true });
  await chmod(at('copies'), 0o777);
  const key = at('home/.ssh/id_ed25519');
  const sshConfig = at('home/.ssh/config');
  const knownHosts = at('home/.ssh/known_hosts');
  await makeSshKey(key);
  await writeFile(
    sshConfig,
    `IdentityFile ${key}\nIdentityAgent none\nUserKnownHostsFile ${knownHosts}\nGlobalKnownHostsFile /dev/null\n`,
  );
  // ssh ignores HOME.
  const wrapper = `#!/bin/sh\nexec nsenter -t ${network} --net ${ssh} -F ${sshConfig} "$@"\n`;
  await writeFile(at('bin/ssh'), wrapper, { mode: 0o755 });
  const env: NodeJS.ProcessEnv = {
    ...(await windowEnvironment(folder.path)),
    ...downloads.env,
    DOCKER_HOST: `unix://${at('no-engine.sock')}`,
    PATH: `${at('bin')}:${process.env['PATH'] ?? ''}`,
  };
  const command = (...args: string[]): [program: string, args: string[]] => [
    'nsenter',
    [
      '-t',
      String(network),
      '--net',
      '--uts',
      '--mount',
      `--wd=${at('home')}`,
      installedNode(),
      join(repositoryRoot, 'dist/cli.js'),
      ...args,
    ],
  ];
  const servers: { stop: () => Promise<void> }[] = [];
  return {
    /** For a workbench, with `env`. */
    network,
    /** Its `ssh` reaches the servers from any process. */
    env,
    home: at('home'),
    key,
    sshConfig,
    knownHosts,
    /** The share that all its servers have at `COPIES`. */
    copies: at('copies'),
    downloadFaults: downloads.faults,
    servers,
    /** Returns how to start the command line on the laptop. It needs `env`. */
    command,
    /** Runs the command line, and returns its output. Throws unless it ends with 0. */
    run: (...args: string[]) => run(...command(...args), { env }),
    /** Also stops its servers. */
    async stop() {
      await Promise.all(servers.map((server) => server.stop()));
      downloads.stop();
      await Promise.all([relay.stop(), holder.stop('SIGKILL')]);
      await folder.remove();
    },
  };
}

export async function makeSshKey(file: string): Promise<void> {
  await run('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', '', '-f', file]);
}
