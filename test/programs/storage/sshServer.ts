import { chmod, mkdir, readFile, writeFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { delimiter, join } from 'node:path';
import { ensureDebianPackage } from '../debian';
import { temporaryFolder } from '../folders';
import { type Log, noLog } from '../log';
import { freePort } from '../ports';
import { plainEnvironment, run, startProcess } from '../processes';
import { waitFor } from '../wait';
import { connect } from 'node:net';

/** A private OpenSSH server, with a client environment in which `ssh` uses only the test's keys. */
export interface RunningSshServer {
  readonly port: number;
  readonly user: string;
  /** The private key file for logging in, also by SFTP. */
  readonly key: string;
  /** An `ssh` that logs in with that key. */
  readonly client: string;
  /** An environment whose `ssh` takes its configuration, keys and known hosts from here. */
  readonly env: NodeJS.ProcessEnv;
  /** The client's known_hosts file. A test may change it. */
  readonly knownHosts: string;
  /** Replaces the host key, as if another server responded. */
  readonly changeHostKey: () => Promise<void>;
  /** How many logins the server has accepted. */
  readonly logins: () => number;
  readonly stop: () => Promise<void>;
}

export interface SshServerOptions {
  /** Environment variables of the remote session, such as DOCKER_HOST. */
  remoteEnv?: Readonly<Record<string, string>>;
  /** Further lines of sshd_config. */
  settings?: readonly string[];
  log?: Log;
}

/** Starts sshd on a free port of 127.0.0.1. It accepts only the generated key, for the current user. */
export async function startSshServer(options: SshServerOptions = {}): Promise<RunningSshServer> {
  const log = options.log ?? noLog;
  const sshd = await ensureDebianPackage('openssh-server', 'sshd', log);
  const ssh = await ensureDebianPackage('openssh-client', 'ssh', log);
  const folder = await temporaryFolder('sshd');
  const at = (name: string): string => join(folder.path, name);
  const user = userInfo().username;
  const port = await freePort();
  const makeKey = (name: string): Promise<string> =>
    run('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', '', '-f', at(name)]);
  await makeKey('user');
  await makeKey('host-0');
  await mkdir('/run/sshd', { recursive: true });
  const variables = Object.entries(options.remoteEnv ?? {}).map(
    ([name, value]) => `${name}=${value}`,
  );
  let keys = 0;
  let server = startProcess('true', []);

  const start = async (): Promise<void> => {
    await server.stop();
    await writeFile(
      at('sshd_config'),
      [
        `Port ${port}`,
        'ListenAddress 127.0.0.1',
        `HostKey ${at(`host-${keys}`)}`,
        `AuthorizedKeysFile ${at('user.pub')}`,
        'StrictModes no',
        'UsePAM no',
        'PidFile none',
        'PasswordAuthentication no',
        'PermitRootLogin prohibit-password',
        'MaxStartups 100',
        ...(options.settings ?? []),
        'Subsystem sftp internal-sftp',
        ...(variables.length === 0 ? [] : [`SetEnv ${variables.join(' ')}`]),
        '',
      ].join('\n'),
    );
    server = startProcess(sshd, ['-D', '-e', '-f', at('sshd_config')]);
    await waitFor('sshd to listen', () => probeSshGreeting(port), {
      timeoutMs: 60_000,
      giveUp: () => (server.ended() ? `it ended:\n${server.output()}` : undefined),
    });
  };

  await start();
  const knownHostsFile = at('known_hosts');
  const hostKey = (await readFile(at('host-0.pub'), 'utf8')).trim();
  await writeFile(knownHostsFile, `[127.0.0.1]:${port} ${hostKey}\n`);
  await writeFile(
    at('config'),
    [
      'Host *',
      `IdentityFile ${at('user')}`,
      // The key is also known behind a relay.
      `HostKeyAlias [127.0.0.1]:${port}`,
      'IdentitiesOnly yes',
      'IdentityAgent none',
      `UserKnownHostsFile ${knownHostsFile}`,
      'GlobalKnownHostsFile /dev/null',
      '',
    ].join('\n'),
  );
  // ssh reads its configuration from the user's real home folder, and ignores HOME.
  await mkdir(at('bin'));
  await writeFile(at('bin/ssh'), `#!/bin/sh\nexec ${ssh} -F ${at('config')} "$@"\n`);
  await chmod(at('bin/ssh'), 0o755);
  const env = plainEnvironment();
  return {
    port,
    user,
    key: at('user'),
    client: at('bin/ssh'),
    env: { ...env, PATH: `${at('bin')}${delimiter}${env['PATH'] ?? ''}` },
    knownHosts: knownHostsFile,
    logins: () => server.output().split('Accepted publickey').length - 1,
    changeHostKey: async () => {
      keys += 1;
      await makeKey(`host-${keys}`);
      await start();
    },
    stop: async () => {
      await server.stop('SIGKILL');
      await folder.remove();
    },
  };
}

function probeSshGreeting(port: number): Promise<true | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host: '127.0.0.1', port });
    socket.once('data', () => {
      socket.destroy();
      resolve(true);
    });
    // The connection may also close without an error before the server's greeting.
    socket.once('error', () => resolve(undefined)).once('close', () => resolve(undefined));
  });
}
