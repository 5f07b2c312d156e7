import { AGENT_NAME } from '../../core/agent/agentName';
import { serverErrors } from './errors';

/** How to get a shell on a server. */
export interface ServerAddress {
  /** In the form in which it is stored and shown. */
  text: string;
  /** A name to propose. */
  name: string;
  program: 'ssh' | 'kubectl';
  args: string[];
  /** On the server. By default, the file of its user. */
  configFile?: string | undefined;
}

// No part begins with "-" or has a character of a shell, because ssh passes user and host to a ProxyCommand.
const SSH =
  /^(?:ssh:\/\/)?(?:(\w[\w.@+-]*)@)?(\w[\w.-]*|\[[\da-f:.]+\])(?::(\d{1,5}))?(?:\/|(\/[^\p{C}]+))?$/iu;
/** The name of a context may contain "/", as those of EKS do. */
const KUBERNETES = /^kubernetes:\/\/([^\p{C}]+)\/([a-z\d][a-z\d-]*)$/u;

/** These override the user's configuration: a server gets no agent, port or display of this machine. */
const SSH_OPTIONS = [
  'ForwardAgent=no',
  'ForwardX11=no',
  'ClearAllForwardings=yes',
  'RemoteCommand=none',
  'Compression=yes',
  'ConnectTimeout=20',
];

/** @throws `server.badAddress` */
export function parseServerAddress(given: string): ServerAddress {
  const text = given.trim();
  const [, context, namespace] = KUBERNETES.exec(text) ?? [];
  if (context !== undefined && namespace !== undefined) {
    const args = [
      `--context=${context}`,
      `--namespace=${namespace}`,
      'exec',
      '--stdin',
      `deployment/${AGENT_NAME}`,
      '--container=agent',
      '--',
      'sh',
    ];
    return { text, name: context.replace(/^.*\//, ''), program: 'kubectl', args };
  }
  const [, user, bracketed, port, configFile] = SSH.exec(text) ?? [];
  if (bracketed === undefined)
    throw serverErrors.badAddress({ message: 'That is not the address of a server.' });
  const host = bracketed.replace(/[[\]]/g, '');
  const args = [
    '-T',
    ...SSH_OPTIONS.flatMap((option) => ['-o', option]),
    ...(user === undefined ? [] : ['-l', user]),
    ...(port === undefined ? [] : ['-p', port]),
    '--',
    host,
    'sh',
  ];
  return {
    text: `ssh://${text.replace(/^ssh:\/\/|\/$/gi, '')}`,
    name: host,
    program: 'ssh',
    args,
    configFile,
  };
}
