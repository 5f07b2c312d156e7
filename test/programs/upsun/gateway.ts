import { randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { SSH_HOST } from '../../mocks/upsun/deployments';
import { ensureDebianPackage } from '../debian';
import { noLog } from '../log';
import { run } from '../processes';
import { platformScript } from './containerRoot';

export const shellWords = (words: readonly string[]): string =>
  words.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(' ');

export interface SshFaults {
  /** The next certificates have expired when they are issued. Default: all. */
  expiredCertificates(times?: number): void;
  /** Cuts each new connection after so many bytes in one direction. The login takes some 4,000. */
  cutAfter(bytes: number, direction?: 'download' | 'upload'): void;
  /** Each session first prints this on standard output. */
  loginText(text: string): void;
  /** The gateway accepts the certificate, but then prints this text and ends. */
  refuseLogin(user: string, text: string): void;
  clear(): void;
}

/** A real sshd that accepts only certificates. It is the ProxyCommand of `ssh`, so neither of them uses a network. */
export interface SshGateway {
  /** Its `ssh` reaches only this gateway, has the host key, and reads nothing from ~/.ssh. */
  readonly env: { PATH: string };
  /** The client's file. A test may change it. */
  readonly knownHosts: string;
  readonly faults: SshFaults;
  certify(publicKey: string, keyId: string): Promise<string>;
  /** @param enter a command that takes the session's command as its last argument */
  addUser(name: string, enter: readonly string[]): Promise<void>;
  /** The command lines of all sessions. */
  commands(): string[];
  /** What sshd has logged. */
  log(): string;
}

export async function createSshGateway(folder: string): Promise<SshGateway> {
  const sshd = await ensureDebianPackage('openssh-server', 'sshd', noLog);
  const ssh = await ensureDebianPackage('openssh-client', 'ssh', noLog);
  const at = (...names: string[]): string => join(folder, ...names);
  for (const path of ['/run/sshd', at('bin'), at('users'), at('faults')])
    await mkdir(path, { recursive: true });
  for (const name of ['host', 'authority']) {
    await run('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', '', '-f', at(name)]);
  }
  // As arguments, these take precedence over the caller's.
  const options = [
    `ProxyCommand unshare --mount --net bash ${platformScript('gateway.sh')} ${folder} ${sshd}`,
    `UserKnownHostsFile ${at('known_hosts')}`,
    'GlobalKnownHostsFile /dev/null',
  ].flatMap((option) => ['-o', option]);
  const files = {
    log: '',
    commands: '',
    principals: 'customer\n',
    passwd: 'root:*:0:0::/:/bin/false\nsshd:*:100:65534::/run/sshd:/bin/false\n',
    known_hosts: `${SSH_HOST} ${await readFile(at('host.pub'), 'utf8')}`,
    config: 'IdentityFile none\nIdentityAgent none\n',
    'bin/ssh': `#!/bin/sh\nexec ${shellWords([ssh, '-F', at('config'), ...options])} "$@"\n`,
    sshd_config: [
      `HostKey ${at('host')}`,
      `TrustedUserCAKeys ${at('authority.pub')}`,
      `AuthorizedPrincipalsFile ${at('principals')}`,
      'AuthorizedKeysFile none',
      'AuthenticationMethods publickey',
      // The default takes ten times the CPU time.
      'KexAlgorithms curve25519-sha256',
      'StrictModes no',
      'DisableForwarding yes',
      `ForceCommand exec sh ${platformScript('login.sh')} ${folder}\n`,
    ].join('\n'),
  };
  for (const [name, text] of Object.entries(files))
    await writeFile(at(name), text, { mode: 0o700 });
  let expired = 0;

  return {
    env: { PATH: `${at('bin')}${delimiter}${process.env['PATH'] ?? ''}` },
    knownHosts: at('known_hosts'),
    faults: {
      expiredCertificates: (times = Infinity) => void (expired = times),
      cutAfter: (bytes, direction = 'download') =>
        writeFileSync(at('faults', direction), String(bytes)),
      refuseLogin: (user, text) => writeFileSync(at('faults', `refuse-${user}`), text),
      loginText: (text) => writeFileSync(at('faults', 'text'), text),
      clear: () => {
        expired = 0;
        rmSync(at('faults'), { recursive: true });
        mkdirSync(at('faults'));
      },
    },
    certify: async (publicKey, keyId) => {
      const key = at(randomUUID());
      const validity = expired-- > 0 ? '-2h:-1h' : '-1m:+1h';
      await writeFile(`${key}.pub`, publicKey);
      await run('ssh-keygen', [
        '-s',
        at('authority'),
        '-I',
        keyId,
        '-n',
        'customer',
        '-V',
        validity,
        `${key}.pub`,
      ]);
      return readFile(`${key}-cert.pub`, 'utf8');
    },
    addUser: async (name, enter) => {
      await writeFile(at('users', name), `exec ${shellWords(enter)} "$1"\n`);
      // Only root can enter the container, which then changes to its own user.
      await appendFile(at('passwd'), `${name}:*:0:0::${folder}:/bin/sh\n`);
    },
    commands: () => readFileSync(at('commands'), 'utf8').split('\0').slice(0, -1),
    log: () => readFileSync(at('log'), 'utf8'),
  };
}
