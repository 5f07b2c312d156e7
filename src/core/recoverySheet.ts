import { markdownBlock, markdownCode } from '../text/escape';
import type { ClusterConfig } from './config/parse';
import type { EncryptionConfig } from './config/schema';
import { readLiveText, type Backup } from './model';
import { policyBackup } from './policy/policyBackup';
import type { HandRestore, HandStep, SystemDefinition } from './ports';
import { fetchSteps, PLAIN, type Remotes } from './recoveryFetch';
import { isWhole } from './retention/guards';

/** The data of one cluster on the recovery sheet. */
export interface SheetCluster {
  name: string;
  /** "Consul". */
  system: string;
  address: string;
  /** Absolute folder. */
  vault: string;
  encryption: EncryptionConfig;
  /** Addresses of the locations that have copies. */
  copies: readonly string[];
  /** The newest complete and intact backup. */
  newest?: Backup | undefined;
  /** A sentence that says why the backups could not be listed. */
  unread?: string | undefined;
  /** The steps that get and restore a backup without this program. Empty if the platform stores the backups. */
  steps: readonly HandStep[];
  /** The newest rehearsal, or why there is none. */
  rehearsal?: string;
  /** The parts that depend on the process that prints the sheet. */
  printer?: {
    /** The settings with which that process finds addresses and remotes. */
    environment: string;
    /** The steps without those addresses and remotes. */
    steps: readonly HandStep[];
  };
  /** Set only on request. */
  passphrase?: string | undefined;
}

/** The input for a cluster's part of the sheet. */
export interface SheetFacts extends Pick<HandRestore, 'env'> {
  /** The backups, newest first, or a sentence that says why they can't be listed. */
  backups: readonly Backup[] | string;
  /** From the user's rclone configuration. */
  remotes: Remotes;
  passphrase?: string | undefined;
}

/** Whether a backup's file exists and is not known to be damaged. */
export function isGood({ state, manifest }: Backup): boolean {
  return state === 'present' && manifest.verification?.result !== 'damaged';
}

/** Whether a backup, as far as is known, can restore the whole cluster as it ran. */
export function isComplete(backup: Backup): boolean {
  return (
    isGood(backup) && backup.manifest.origin.kind !== 'safety' && isWhole(policyBackup(backup))
  );
}

export function sheetCluster(
  { name, vault, encryption, policy, connection, system }: ClusterConfig,
  definition: SystemDefinition | undefined,
  { backups, remotes, env, passphrase }: SheetFacts,
): SheetCluster {
  const isRead = typeof backups !== 'string';
  const newest = isRead ? backups.find(isComplete) : undefined;
  const copies = policy?.copies?.map(({ to }) => to) ?? [];
  const version = newest?.manifest.system.version;
  const place = { name, vault, encryption, copies };
  const ending = definition?.format?.ending ?? '';
  const known = { newest, backups: isRead ? backups : [], ending };
  const stepsWith = (found: Pick<SheetFacts, 'env' | 'remotes'>): HandStep[] => {
    const restore = definition?.byHand?.({ plain: PLAIN, connection, env: found.env, version });
    if (restore === undefined) return [];
    return [...fetchSteps(place, { ...known, remotes: found.remotes }), ...restore];
  };
  return {
    ...{ ...place, newest, passphrase },
    unread: isRead ? undefined : backups,
    system: definition?.title ?? system,
    address: definition?.secretBinding(connection) ?? '',
    steps: stepsWith({ env, remotes }),
    rehearsal: rehearsalText(definition, backups),
    printer: {
      environment: environmentText({ env, remotes }),
      steps: stepsWith({ env: {}, remotes: new Map() }),
    },
  };
}

/** Variables that decide which addresses and remotes a process finds. None is a secret. */
const LOCATING =
  /^(HOME|USERPROFILE|APPDATA|XDG_CONFIG_HOME|RCLONE_CONFIG|CONSUL_HTTP_ADDR|DOCKER_HOST|AWS_\w*(PROFILE|REGION|ENDPOINT|CONFIG_FILE|CREDENTIALS_FILE)\w*)$/;

function environmentText({ env, remotes }: Pick<SheetFacts, 'env' | 'remotes'>): string {
  const names = Object.keys(env).filter((name) => LOCATING.test(name) && (env[name] ?? '') !== '');
  // A process may have no rclone, or no password for its configuration.
  const hasRclone = [...remotes.values()].some((settings) => 'type' in settings);
  return JSON.stringify([hasRclone, names.sort().map((name) => [name, env[name]])]);
}

function rehearsalText(
  definition: SystemDefinition | undefined,
  backups: SheetFacts['backups'],
): string {
  if (definition?.capabilities.hosted?.rehearse === true) {
    return 'not known, because rehearsals run on the platform';
  }
  if (definition !== undefined && definition.scratch === undefined) {
    return `restores of ${definition.title} can't be rehearsed here. ${definition.unrehearsed ?? ''}`.trim();
  }
  if (typeof backups === 'string') return "not known, because the vault can't be read";
  const [last] = backups
    .flatMap(({ manifest }) => manifest.drill ?? [])
    .sort((one, other) => Date.parse(other.at) - Date.parse(one.at));
  if (last === undefined) return 'none of these backups has been rehearsed';
  const took = last.seconds === undefined ? '' : `, took ${Math.ceil(last.seconds)} s`;
  return `${last.result === 'ok' ? 'succeeded' : '**failed**'} on ${timeText(last.at)}${took}`;
}

function timeText(time: string): string {
  return `${time.slice(0, 16).replace('T', ' ')} UTC`;
}

/**
 * Returns one page to print: where backups and copies are, what opens them, and the commands that restore them without
 * this program. It is Markdown, with names and paths as code, so that they look the same as plain text and rendered.
 *
 * @param missing names of clusters that could not be read from the configuration
 */
export function recoverySheet(
  clusters: readonly SheetCluster[],
  now: Date,
  missing: readonly string[] = [],
): string {
  const date = now.toISOString().slice(0, 10);
  const hasSecret = clusters.some(({ passphrase }) => passphrase !== undefined);
  const head = [
    `# Recovery sheet, ${date}`,
    hasSecret
      ? '**This page contains passphrases.** Lock it away.'
      : 'This page contains no secrets. Keep it where you can find it if these machines are lost.',
    ...(missing.length === 0
      ? []
      : [
          `**Missing on this page: ${missing.map(markdownCode).join(', ')}.** Fix the configuration, then print the page again.`,
        ]),
    'Run the commands in bash, from top to bottom. They need gpg, tar, rclone, and the tool of the cluster (consul or docker). If a command fails, stop and read what it says.',
    'This page does not contain the keys, certificates and Docker contexts that the commands name. Keep a copy of them on another machine.',
  ];
  return `${[...head, ...clusters.map(clusterText)].join('\n\n')}\n`;
}

/** Returns the text whose change makes a printed page outdated: everything except what each new backup changes. */
export function sheetEssence({
  newest: _,
  unread: _unread,
  rehearsal: _rehearsal,
  ...cluster
}: SheetCluster): string {
  return clusterText({ ...cluster, passphrase: undefined });
}

function clusterText(cluster: SheetCluster): string {
  const { name, system, address, vault, copies, steps, passphrase } = cluster;
  const facts: [string, string][] = [
    ['Cluster', `${system} at ${markdownCode(address)}`],
    ['Backups', markdownCode(`${vault}/${name}`)],
    ...copies.map((copy): [string, string] => ['Copies', markdownCode(copy)]),
    ['Encryption', keyText(cluster)],
    ...newestFacts(cluster),
  ];
  if (cluster.rehearsal !== undefined) facts.push(['Last rehearsal', cluster.rehearsal]);
  const lines = [`## ${name}`, facts.map(([title, text]) => `- ${title}: ${text}`).join('\n')];
  // Printed exactly, including spaces.
  if (passphrase !== undefined) lines.push(`Passphrase:\n\n${markdownBlock(passphrase)}`);
  if (steps.length === 0) {
    lines.push(
      "These backups are stored on the platform. Restore them there. This page has no commands for that, and the vault and its copies can't restore this cluster.",
    );
  }
  for (const { title, commands, note } of steps) {
    lines.push(`${title}:`, markdownBlock(commands, 'sh'), ...(note === undefined ? [] : [note]));
  }
  return lines.join('\n\n');
}

function newestFacts({ newest, unread, steps }: SheetCluster): [string, string][] {
  if (steps.length === 0) return [];
  if (newest === undefined) {
    const why = unread === undefined ? 'there was none' : `not known: ${markdownCode(unread)}`;
    return [['Newest complete backup when this page was printed', why]];
  }
  const { file, created, readLive } = newest.manifest;
  const facts: [string, string][] = [
    [
      'Newest complete backup when this page was printed',
      `${markdownCode(file)}, ${timeText(created)}`,
    ],
  ];
  if (readLive !== undefined) facts.push(['Consistency', readLiveText(readLive.map(markdownCode))]);
  return facts;
}

function keyText({ encryption, passphrase }: SheetCluster): string {
  if (encryption === 'none') return 'none';
  if ('passphrase' in encryption) {
    if (passphrase !== undefined) return 'the passphrase below';
    const { passphrase: from } = encryption;
    return 'env' in from
      ? `passphrase in the environment variable ${markdownCode(from.env)}`
      : `passphrase, stored as the secret ${markdownCode(from.secret)}`;
  }
  const { publicKeys, privateKeyFile } = encryption;
  const kept = privateKeyFile === undefined ? '' : `, stored in ${markdownCode(privateKeyFile)}`;
  return `private key for ${publicKeys.map(markdownCode).join(' or ')}${kept}`;
}
