type Value = Record<string, unknown>;

const SECOND = 1_000_000_000;

/** The IDs of the objects that the service refers to. */
export interface ReferencedIds {
  network: string;
  secret: string;
  config: string;
}

/**
 * Returns a service with a non-default value in every field of the Engine API up to 1.56 (moby api/docs, ServiceSpec).
 * Omits fields that an engine accepts but never returns: a mount's consistency and three bind options. No node runs its
 * tasks.
 */
export function everyField({ network, secret, config }: ReferencedIds): Value {
  const update = {
    Parallelism: 2,
    Delay: SECOND,
    FailureAction: 'continue',
    Monitor: SECOND,
    MaxFailureRatio: 0.5,
    Order: 'start-first',
  };
  const file = { Name: 'name', UID: '1', GID: '2', Mode: 0o400 };
  const container = {
    Image: 'nothing:1',
    Labels: { inner: 'x' },
    Command: ['/run'],
    Args: ['fast'],
    Hostname: 'host',
    Env: ['A=b', 'C='],
    Dir: '/work',
    User: 'ops',
    Groups: ['wheel'],
    Privileges: {
      CredentialSpec: { Config: config },
      SELinuxContext: { Disable: true, User: 'u', Role: 'r', Type: 't', Level: 'l' },
      Seccomp: { Mode: 'custom', Profile: Buffer.from('{}').toString('base64') },
      AppArmor: { Mode: 'disabled' },
      NoNewPrivileges: true,
    },
    TTY: true,
    OpenStdin: true,
    ReadOnly: true,
    Mounts: [
      {
        Type: 'bind',
        Source: '/here',
        Target: '/bind',
        ReadOnly: true,
        BindOptions: { Propagation: 'rshared', NonRecursive: true },
      },
      {
        Type: 'volume',
        Source: 'data',
        Target: '/data',
        VolumeOptions: {
          NoCopy: true,
          Labels: { l: '1' },
          Subpath: 'below',
          DriverConfig: { Name: 'local', Options: { o: '1' } },
        },
      },
      {
        Type: 'tmpfs',
        Target: '/tmp',
        TmpfsOptions: { SizeBytes: 4096, Mode: 0o700, Options: [['noexec'], ['uid', '1']] },
      },
      { Type: 'npipe', Source: '\\\\.\\pipe\\a', Target: '\\\\.\\pipe\\b' },
      { Type: 'cluster', Source: 'group:disks', Target: '/cluster' },
    ],
    StopSignal: 'SIGINT',
    StopGracePeriod: 3 * SECOND,
    Healthcheck: {
      Test: ['CMD', 'check'],
      Interval: SECOND,
      Timeout: SECOND,
      Retries: 2,
      StartPeriod: SECOND,
      StartInterval: SECOND,
    },
    Hosts: ['10.0.0.1 one'],
    DNSConfig: { Nameservers: ['10.0.0.2'], Search: ['test'], Options: ['ndots:2'] },
    Secrets: [{ File: file, SecretID: secret, SecretName: 'secret' }],
    OomScoreAdj: 5,
    Configs: [
      { File: file, ConfigID: config, ConfigName: 'config' },
      { Runtime: {}, ConfigID: config, ConfigName: 'config' },
    ],
    Isolation: 'default',
    Init: true,
    Sysctls: { 'net.core.somaxconn': '1024' },
    CapabilityAdd: ['CAP_NET_RAW'],
    CapabilityDrop: ['CAP_CHOWN'],
    Ulimits: [{ Name: 'nofile', Soft: 10, Hard: 20 }],
  };
  return {
    Name: 'every-field',
    Labels: { team: 'shop', empty: '' },
    TaskTemplate: {
      ContainerSpec: container,
      Resources: {
        Limits: { NanoCPUs: SECOND, MemoryBytes: 1e8, Pids: 5 },
        Reservations: {
          NanoCPUs: 1e8,
          MemoryBytes: 1e7,
          GenericResources: [
            { DiscreteResourceSpec: { Kind: 'SSD', Value: 3 } },
            { NamedResourceSpec: { Kind: 'GPU', Value: 'one' } },
          ],
        },
        SwapBytes: 0,
        MemorySwappiness: 0,
      },
      RestartPolicy: {
        Condition: 'on-failure',
        Delay: SECOND,
        MaxAttempts: 3,
        Window: SECOND,
      },
      Placement: {
        Constraints: ['node.labels.nowhere==1'],
        Preferences: [{ Spread: { SpreadDescriptor: 'node.labels.rack' } }],
        MaxReplicas: 4,
        Platforms: [{ Architecture: 'amd64', OS: 'linux' }],
      },
      ForceUpdate: 2,
      Runtime: 'container',
      Networks: [{ Target: network, Aliases: ['other'], DriverOpts: { d: '1' } }],
      LogDriver: { Name: 'json-file', Options: { 'max-file': '2' } },
    },
    Mode: { Replicated: { Replicas: 2 } },
    UpdateConfig: update,
    RollbackConfig: update,
    EndpointSpec: {
      Mode: 'vip',
      Ports: [
        {
          Name: 'dns',
          Protocol: 'udp',
          TargetPort: 53,
          PublishedPort: 30053,
          PublishMode: 'host',
        },
      ],
    },
  };
}

/** The API version that introduced each field. All other fields are older than any engine under test. */
const INTRODUCED_IN: readonly (readonly [path: RegExp, api: string])[] = [
  [/\.Mounts\.4/, '1.42'],
  [/\.(Seccomp|AppArmor|NoNewPrivileges|StartInterval)\b/, '1.44'],
  [/\.Subpath$/, '1.45'],
  [/\.(OomScoreAdj|TmpfsOptions\.Options)\b/, '1.46'],
  [/\.(SwapBytes|MemorySwappiness)$/, '1.52'],
];

/** Returns the API version that introduced a field, or undefined for old fields. */
export function apiVersionOfField(path: string): string | undefined {
  return INTRODUCED_IN.find(([pattern]) => pattern.test(path))?.[1];
}

/** Returns all leaf values of a JSON value by path, such as `.Mode.Replicated.Replicas`. */
export function leaves(value: unknown, path = ''): Map<string, unknown> {
  if (typeof value !== 'object' || value === null || Object.keys(value).length === 0) {
    return new Map([[path, value]]);
  }
  return new Map(
    Object.entries(value).flatMap(([key, item]) => [...leaves(item, `${path}.${key}`)]),
  );
}
