import { appendFile, copyFile, mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type ConsulOptions, startConsul } from '../consul/server';
import { ensureDebianPackage } from '../debian';
import { ensureCompose } from '../docker/compose';
import { type EngineOptions, startEngine } from '../docker/engine';
import { makeNode, runInNode } from '../docker/labNode';
import { repositoryRoot, temporaryFolder } from '../folders';
import { listensAtPath, listensOnPort } from '../listening';
import { type Log, noLog } from '../log';
import { installedNode, run, startProcess } from '../processes';
import { startRelay } from '../relay';
import { ensureRestic } from '../storage/restic';
import { waitFor } from '../wait';
import { type Laptop, makeSshKey } from './laptop';
import { Link } from './link';

/** A folder on each server that outlives it. The laptop does not have this path. */
export const COPIES = '/mnt/copies';
const HOME = '/srv/deploy';
const UID = '4321';

export interface ServerOptions {
  /** Its host name, also in the laptop's configuration of ssh. Default: `web1`. */
  name?: string;
  /** An engine without images at the default socket, with `docker` and `docker-compose`. Projects belong below /srv. */
  docker?: true | EngineOptions;
  /** A Consul at the default address. */
  consul?: true | ConsulOptions;
  /** Default: both. */
  programs?: readonly ('node' | 'restic')[];
  log?: Log;
}

export type RunningServer = Awaited<ReturnType<typeof startServer>>;

let lastPort = 2200;

/**
 * Starts a machine with sshd, `crontab` and the ordinary user `deploy`, but without systemd or a route out. It has
 * neither this checkout nor the laptop's files.
 */
export async function startServer(laptop: Laptop, options: ServerOptions = {}) {
  const { name = 'web1', programs = ['node', 'restic'], log = noLog } = options;
  await ensureServerPrograms(log);
  const folder = await temporaryFolder('server');
  const at = (path: string) => join(folder.path, path);
  const parts: { stop: () => Promise<void> | void }[] = [{ stop: folder.remove }];
  const started = <T extends (typeof parts)[number]>(part: T) => {
    parts.unshift(part);
    return part;
  };
  const stop = async () => {
    for (const part of parts.splice(0)) await part.stop();
  };
  laptop.servers.push({ stop });

  const given = <T>(value: true | T) => (value === true ? {} : value);
  const [engine, consul] = await Promise.all([
    options.docker && startEngine({ hostname: name, log, ...given(options.docker) }).then(started),
    options.consul && startConsul({ log, ...given(options.consul) }).then(started),
  ]);
  const node = engine?.node ?? started(await makeNode(name));
  /** Lets the server reach a port of this machine's 127.0.0.1, such as that of a bucket. */
  const reach = async (port: number, asPort = port) =>
    void started(await startRelay(folder.path, { network: node.pid, port: asPort }, { port }));
  if (consul) await reach(Number(new URL(consul.address).port), 8500);

  await Promise.all([mkdir(at('srv')), mkdir(at('changes')), makeSshKey(at('host'))]);
  await copyFile(`${laptop.key}.pub`, at('user.pub'));
  await runInNode(node, 'mount', '--bind', at('srv'), '/srv');
  const installed = [
    ...(programs.includes('node') ? [installedNode()] : []),
    ...(programs.includes('restic') ? [await ensureRestic()] : []),
    ...(engine ? [engine.cli, await ensureCompose(log)] : []),
  ];
  const boot = join(repositoryRoot, 'test/programs/server/boot.sh');
  const sshd = await node.start('unshare', ['--mount', 'sh', boot, ...installed], {
    folder: folder.path,
    copies: laptop.copies,
    checkout: repositoryRoot,
    uid: UID,
    socket: engine?.socket,
  });

  const port = ++lastPort;
  const link = new Link(at('sshd.sock'));
  await link.listen(at('link.sock'));
  started({ stop: () => link.close() });
  const socat = (network: number, ...ends: string[]) =>
    started(startProcess('nsenter', ['-t', String(network), '--net', 'socat', ...ends]));
  socat(
    laptop.network,
    `TCP-LISTEN:${port},bind=127.0.0.1,fork,nodelay`,
    `UNIX:${at('link.sock')}`,
  );
  socat(node.pid, `UNIX-LISTEN:${at('sshd.sock')},fork`, 'TCP:127.0.0.1:22,nodelay');
  await appendFile(
    laptop.sshConfig,
    `Host ${name}\n  HostName 127.0.0.1\n  Port ${port}\n  User deploy\n`,
  );
  await appendFile(
    laptop.knownHosts,
    `[127.0.0.1]:${port} ${await readFile(at('host.pub'), 'utf8')}`,
  );
  const listens = async () =>
    (await listensOnPort(22, node.pid)) &&
    (await listensOnPort(port, laptop.network)) &&
    listensAtPath(at('sshd.sock'), node.pid);
  await waitFor('sshd to listen', async () => (await listens()) || undefined, {
    timeoutMs: 60_000,
    everyMs: 20,
    giveUp: () => (sshd.process.ended() ? sshd.process.output() : undefined),
  });

  const enter = ['-t', String(sshd.pid), '--net', '--uts', '--mount', '--pid'];
  const shell =
    (uid: string, path: string) =>
    (script: string, input = '') =>
      run(
        'nsenter',
        [
          ...enter,
          '-S',
          uid,
          '-G',
          uid,
          'env',
          '-i',
          '-C',
          HOME,
          `HOME=${HOME}`,
          `PATH=${path}`,
          'sh',
          '-ec',
          script,
        ],
        { input },
      );
  return {
    name,
    address: `ssh://deploy@${name}`,
    home: HOME,
    link,
    engine,
    consul,
    reach,
    /** Runs a script as `deploy` in the home folder, without the link. Returns its output, or throws. */
    run: shell(UID, `${HOME}/.local/bin:/usr/local/bin:/usr/bin:/bin`),
    runAsRoot: shell('0', '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'),
    /** Runs the lines of the crontab now, with cron's environment. No daemon does, so no test depends on the time of day. */
    runCrontab: () =>
      shell(
        UID,
        '/usr/bin:/bin',
      )(
        `lines=$(crontab -l); sh -ec "$(printf '%s\\n' "$lines" | grep '^[*0-9]' | cut -d' ' -f6-)"`,
      ),
    /** Returns the path at which this process finds a file of the server. */
    pathOf: (path: string) => `/proc/${sshd.pid}/root${path}`,
    /** The server is lost, with all its files. */
    stop,
  };
}

export async function ensureServerPrograms(log: Log): Promise<void> {
  await ensureDebianPackage('openssh-server', 'sshd', log);
  await ensureDebianPackage('cron', 'crontab', log);
}
