import { STACK_LABEL } from '../../archive/layout';
import {
  nonEmptyList,
  formatGoDuration,
  IMAGE_LABEL,
  YAML_MERGE_KEY,
  compactMap,
  type UnconvertedFields,
  type ComposeSection,
  type ComposeMap,
} from './document';

interface VolumeSettings {
  nocopy?: boolean | undefined;
  definition: ComposeMap;
}

/** Converts a mount's volume options, which Compose puts in the stack's `volumes` section. */
function writeVolumeOptions(options: UnconvertedFields, stack: string): VolumeSettings {
  const nocopy = options.flag('NoCopy');
  const labels = options.map('Labels');
  const driver = options.nested('DriverConfig', (config) => ({
    driver: config.text('Name'),
    driver_opts: config.map('Options'),
  }));
  if (labels === undefined && driver === undefined) return { nocopy, definition: {} };
  const { [STACK_LABEL]: stackLabel, ...own } = labels ?? {};
  if (stackLabel !== stack)
    options.recordLoss('Labels', `without ${STACK_LABEL}, which deploying adds`);
  if (IMAGE_LABEL in own) options.recordLoss('Labels', IMAGE_LABEL);
  const definition = compactMap({
    ...driver,
    labels: Object.keys(own).length === 0 ? undefined : own,
  });
  return { nocopy, definition: definition ?? {} };
}

const EXTERNAL: ComposeMap = { external: true };

function writeVolumeMount(
  mount: UnconvertedFields,
  stack: string,
  volumes: ComposeSection,
): ComposeMap {
  const name = mount.text('Source');
  if (name === undefined) return {};
  const hasOptions = mount.has('VolumeOptions');
  const settings = mount.nested('VolumeOptions', (options) => {
    const own = options.has('Labels') || options.has('DriverConfig');
    return { own, ...writeVolumeOptions(options, stack) };
  });
  const own = hasOptions && settings?.own === true;
  return {
    source: volumes.key(name, own ? settings.definition : EXTERNAL),
    volume: settings?.nocopy === undefined ? undefined : { nocopy: settings.nocopy },
  };
}

/** Converts a mount to Compose's long syntax. Mount types that can't be tested here are reported as a loss. */
function writeMount(mount: UnconvertedFields, stack: string, volumes: ComposeSection): ComposeMap {
  const type = mount.text('Type') ?? 'volume';
  const common = {
    target: mount.text('Target'),
    read_only: mount.flag('ReadOnly'),
    consistency: mount.text('Consistency'),
  };
  let own: ComposeMap = {};
  if (type === 'volume') own = writeVolumeMount(mount, stack, volumes);
  else if (type === 'bind') {
    own = {
      source: mount.text('Source'),
      bind: mount.nested('BindOptions', (bind) => ({ propagation: bind.text('Propagation') })),
    };
  } else if (type === 'tmpfs') {
    own = { tmpfs: mount.nested('TmpfsOptions', (tmpfs) => ({ size: tmpfs.count('SizeBytes') })) };
  } else mount.recordLoss('Type', type);
  return compactMap({ type, ...own, ...common }) ?? {};
}

/** The top-level sections that services refer to. */
export interface Sections {
  networks: ComposeSection;
  volumes: ComposeSection;
  secrets: ComposeSection;
  configs: ComposeSection;
}

/**
 * Secrets and configs are external: a Compose file must not contain a secret's value, and cannot contain a config's
 * data.
 */
const EXTERNAL_REFERENCE: ComposeMap = { external: true };

function writeEnvironment(container: UnconvertedFields): Record<string, string> | undefined {
  const lines = container.texts('Env');
  if (lines === undefined) return undefined;
  const found = new Map<string, string>();
  for (const line of lines) {
    const [, key = '', value] = /^([^=]*)=(.*)$/s.exec(line) ?? [];
    if (value === undefined || key === '') {
      container.recordLoss('Env', 'a name without a value is filled from where it is deployed');
    } else if (key === YAML_MERGE_KEY)
      container.recordLoss('Env', 'a name that YAML keeps for itself');
    else if (found.has(key)) container.recordLoss('Env', `${key} twice`);
    else found.set(key, value);
  }
  return Object.fromEntries(found);
}

/** Converts the engine's `IP name` to Compose's `name:IP`. */
function writeExtraHosts(container: UnconvertedFields): string[] | undefined {
  return container.texts('Hosts')?.map((line) => {
    const [ip = '', name = '', ...more] = line.split(' ');
    if (name === '' || name.includes(':') || more.length > 0) {
      container.recordLoss('Hosts', 'more than one name for an address');
    }
    return `${name}:${ip}`;
  });
}

function writeCapabilities(container: UnconvertedFields): ComposeMap {
  const add = container.texts('CapabilityAdd');
  const drop = container.texts('CapabilityDrop');
  for (const [field, list] of [
    ['CapabilityAdd', add ?? []],
    ['CapabilityDrop', drop ?? []],
  ] as const) {
    const plain = list.every((name) => /^(?:CAP_[A-Z0-9_]+|ALL)$/.test(name));
    const mixed = list.includes('ALL') && list.length > 1;
    if (!plain || mixed || new Set(list).size < list.length) {
      container.recordLoss(field, 'deploying writes it in another way');
    }
  }
  if (add?.some((name) => drop?.includes(name))) {
    container.recordLoss('CapabilityDrop', 'what is added too is left out when deploying');
  }
  return { cap_add: add, cap_drop: drop };
}

function writeHealthcheck(check: UnconvertedFields): ComposeMap {
  const test = check.texts('Test');
  const rest = compactMap({
    interval: formatGoDuration(check.count('Interval')),
    timeout: formatGoDuration(check.count('Timeout')),
    start_period: formatGoDuration(check.count('StartPeriod')),
    retries: check.count('Retries'),
  });
  if (test?.length === 1 && test[0] === 'NONE' && rest === undefined) return { disable: true };
  return { test, ...rest };
}

function writeUlimits(container: UnconvertedFields): ComposeMap | undefined {
  const limits = container.each('Ulimits', (limit) => [
    limit.text('Name') ?? '',
    { soft: limit.number('Soft'), hard: limit.number('Hard') },
  ]);
  return limits.length === 0 ? undefined : (Object.fromEntries(limits) as ComposeMap);
}

function writeFileReference(reference: UnconvertedFields, source: string): ComposeMap {
  const found = reference.nested('File', (of) => ({
    target: of.text('Name'),
    uid: of.text('UID'),
    gid: of.text('GID'),
    mode: of.count('Mode'),
  }));
  const { target, uid, gid, mode } = found ?? {};
  if ([target, uid, gid, mode].includes(undefined)) {
    reference.recordLoss('File', 'deploying fills what is not said');
  }
  return { source, ...found };
}

/** Converts secrets, configs and the credential spec, which may be a config. */
function writeReferences(container: UnconvertedFields, { secrets, configs }: Sections): ComposeMap {
  const credentials = container.nested('Privileges', (privileges) =>
    privileges.nested('CredentialSpec', (spec) => {
      const name = spec.text('Config');
      const config = name === undefined ? undefined : configs.key(name, EXTERNAL_REFERENCE);
      return {
        name,
        written: compactMap({ config, file: spec.text('File'), registry: spec.text('Registry') }),
      };
    }),
  );
  const referred = new Set<string>();
  const mounted = container.each('Configs', (reference) => {
    const name = reference.text('ConfigName') ?? '';
    if (!reference.has('Runtime'))
      return writeFileReference(reference, configs.key(name, EXTERNAL_REFERENCE));
    reference.nested('Runtime', () => undefined);
    if (name !== credentials?.name) reference.recordLoss('Runtime', 'no credential spec uses it');
    referred.add(name);
    return undefined;
  });
  if (credentials?.name !== undefined && !referred.has(credentials.name)) {
    container.recordLoss('Privileges', 'deploying adds the config of the credential spec');
  }
  return {
    secrets: nonEmptyList(
      container.each('Secrets', (reference) =>
        writeFileReference(
          reference,
          secrets.key(reference.text('SecretName') ?? '', EXTERNAL_REFERENCE),
        ),
      ),
    ),
    configs: nonEmptyList(mounted.filter((one) => one !== undefined)),
    credential_spec: credentials?.written,
  };
}

/** Converts a service's container spec. */
export function writeContainer(
  container: UnconvertedFields,
  stack: string,
  labels: Record<string, string> | undefined,
  sections: Sections,
): ComposeMap {
  return {
    image: container.text('Image'),
    entrypoint: container.texts('Command'),
    command: container.texts('Args'),
    environment: writeEnvironment(container),
    labels,
    hostname: container.text('Hostname'),
    user: container.text('User'),
    working_dir: container.text('Dir'),
    stdin_open: container.flag('OpenStdin'),
    tty: container.flag('TTY'),
    read_only: container.flag('ReadOnly'),
    init: container.flag('Init'),
    stop_signal: container.text('StopSignal'),
    stop_grace_period: formatGoDuration(container.count('StopGracePeriod')),
    healthcheck: container.nested('Healthcheck', writeHealthcheck),
    ...writeCapabilities(container),
    sysctls: container.map('Sysctls'),
    ulimits: writeUlimits(container),
    extra_hosts: writeExtraHosts(container),
    ...container.nested('DNSConfig', (dns) => ({
      dns: dns.texts('Nameservers'),
      dns_search: dns.texts('Search'),
    })),
    isolation: container.text('Isolation'),
    volumes: nonEmptyList(
      container.each('Mounts', (mount) => writeMount(mount, stack, sections.volumes)),
    ),
    ...writeReferences(container, sections),
  };
}
