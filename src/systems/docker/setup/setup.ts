import type { SetupQuestion } from '../../../core/ports';

const TLS_FILES: readonly SetupQuestion[] = [
  { kind: 'file', field: 'caFile', title: 'CA file', prompt: 'Choose the CA certificate' },
  {
    kind: 'file',
    field: 'clientCert',
    title: 'Client certificate',
    prompt: 'Choose the client certificate',
  },
  { kind: 'file', field: 'clientKey', title: 'Client key', prompt: 'Choose its key' },
];

const engineQuestions = (
  texts: { where: string; address: string; example: string },
  ...moreOptions: Extract<SetupQuestion, { kind: 'choice' }>['options']
): readonly SetupQuestion[] => [
  {
    kind: 'choice',
    title: 'Engine',
    prompt: texts.where,
    reaches: true,
    options: [
      {
        label: 'Same as the docker command',
        detail: 'DOCKER_HOST, else the current context, else the socket of this machine',
      },
      {
        label: 'A context',
        detail: 'A context that "docker context ls" lists',
        ask: [
          {
            kind: 'text',
            field: 'context',
            title: 'Context',
            prompt: 'Name of the context.',
            placeholder: 'production',
          },
        ],
      },
      {
        label: 'An address',
        detail: 'A unix socket, TCP with TLS, or SSH',
        ask: [
          {
            kind: 'text',
            field: 'host',
            title: 'Address',
            prompt: texts.address,
            placeholder: texts.example,
            problem: (answer) =>
              /^(unix|tcp|ssh|http|https|npipe):\/\/./.test(answer)
                ? undefined
                : 'An address begins with unix://, tcp:// or ssh://.',
          },
        ],
      },
      ...moreOptions,
    ],
  },
  {
    kind: 'choice',
    title: 'TLS',
    prompt: 'Which certificates does the engine require?',
    when: ({ host }) => typeof host === 'string' && /^(tcp|https):/.test(host),
    options: [
      {
        label: 'A private CA and a client certificate',
        detail:
          'For dockerd --tlsverify: select the CA certificate, the client certificate and its key (PEM)',
        ask: TLS_FILES,
      },
      {
        label: 'Same as the docker command',
        detail: 'DOCKER_CERT_PATH, else ~/.docker',
      },
    ],
  },
];

/** The questions of *Add Cluster* for a machine without a swarm. */
export const dockerSetup = engineQuestions({
  where: 'Where does Docker run?',
  address: 'Address of the engine.',
  example: 'ssh://ops@host1.example.com',
});

/** The questions of *Add Cluster* for a swarm. */
export const swarmSetup = engineQuestions(
  {
    where: 'Where is a manager of the swarm? Its engine is asked for everything.',
    address: 'Address of a manager’s engine.',
    example: 'tcp://manager1.example.com:2376',
  },
  {
    label: 'A client bundle',
    detail: 'The folder of an unpacked bundle of UCP or MKE',
    ask: [
      {
        kind: 'text',
        field: 'clientBundle',
        title: 'Client bundle',
        prompt: 'The folder with env.sh and the certificates.',
      },
    ],
  },
);
