import { markdownBlock, markdownCode, markdownSentence } from '../../text/escape';
import { type Backup, backupsOf, filesInFolder, isStored, isUsableFile } from '../backups/backup';
import type { BackupList } from '../backups/backupList';
import { restoresOnPlatform } from '../backups/hostedPolicy';
import { newestRestorable } from '../backups/restorable';
import type { Verdict } from '../verdict/verdict';
import { verdictHeadline, verdictReport, type VerdictReport } from '../verdict/verdictReport';
import { encryptsOnlyExports } from '../config/encryptedFiles';
import type { ClusterConfig } from '../config/parse';
import type { EncryptionConfig } from '../config/schema';
import { readLiveText, type BackupFile } from '../model/model';
import type { ManualRestore, ManualStep, SystemDefinition } from '../ports';
import { decryptionSecretText, downloadSteps, PLAIN_FILE_NAME } from './downloadSteps';
import type { AccessByLocation } from './locationAccess';
import { locationFilesOf } from './locationFiles';
import { failuresText, needsText, unreadText, type UnreadSettings } from './sheetAdvice';
import { storageAddressesOf, repositorySteps } from './repositorySteps';

/** The data of one cluster on the recovery sheet. */
export interface RecoverySheetCluster {
  name: string;
  /** "Consul". */
  system: string;
  address: string;
  /** Absolute folder. */
  backupFolder: string;
  encryption: EncryptionConfig;
  encryptsOnlyExports?: boolean;
  /** Addresses of the locations that have copies. */
  copies: readonly string[];
  verdict?: VerdictReport;
  /** The best file of the verdict's backup. */
  newest?: BackupFile | undefined;
  /** The steps that get and restore a backup without this program. Empty if the platform stores the backups. */
  steps: readonly ManualStep[];
  /** The locations whose steps are incomplete. */
  unread?: readonly UnreadSettings[];
  /** The newest rehearsal, or why there is none. */
  rehearsal?: string;
  /** The parts that depend on the process that prints the sheet. */
  printer?: {
    /** The settings with which that process finds addresses and remotes. */
    environment: string;
    /** The steps without what was listed at the locations, which changes with each copy. */
    steps: readonly ManualStep[];
    /** These steps without those addresses and remotes. */
    commonSteps: readonly ManualStep[];
  };
  /** Set only on request. */
  passphrase?: string | undefined;
  previousPassphrases?: readonly string[] | undefined;
}

/** The input for a cluster's part of the sheet. */
export interface RecoverySheetFacts
  extends
    Pick<ManualRestore, 'env'>,
    Pick<RecoverySheetCluster, 'passphrase' | 'previousPassphrases'> {
  /** With the copies, so that the steps can leave out damaged ones. */
  list: BackupList;
  verdict: Verdict<Backup>;
  now: Date;
  access: AccessByLocation;
}

export function recoverySheetCluster(
  config: ClusterConfig,
  definition: SystemDefinition | undefined,
  { list, verdict, now, access, env, passphrase, previousPassphrases }: RecoverySheetFacts,
): RecoverySheetCluster {
  const { name, backupFolder, encryption, policy, connection, system } = config;
  const backups = list.backups.filter(isStored);
  const backup = verdict.backup && isStored(verdict.backup) ? verdict.backup : undefined;
  const inFolder = backupsOf(backups.flatMap(filesInFolder));
  const withoutCopies = { backups: inFolder, backup: newestRestorable(inFolder, config, now) };
  const locations = {
    name,
    backupFolder,
    encryption,
    copies: policy?.copies?.map(({ to }) => to) ?? [],
  };
  const stepsWith = (
    known: typeof withoutCopies,
    found: Pick<RecoverySheetFacts, 'env' | 'access'>,
  ): ManualStep[] => {
    const repositories = repositorySteps(connection, known.backup?.files[0].manifest, found.access);
    const restore = definition?.manualRestoreSteps?.({
      plain: PLAIN_FILE_NAME,
      connection,
      env: found.env,
      hasRepositories: repositories.length > 0,
      version: known.backup?.files[0].manifest.system.version,
      backup: known.backup?.files[0].manifest,
    });
    const hasOnlyHosted = backups.length === 0 && restoresOnPlatform(definition, policy?.mode);
    if (restore === undefined || hasOnlyHosted) return [];
    const download = downloadSteps(locations, {
      filesAt: (location) => locationFilesOf(location, known, config, now),
      access: found.access,
      ending: definition?.format?.ending ?? '',
      otherEndings: definition?.format?.otherEndings,
    });
    const needs = (known.backup?.files[0].manifest.needs ?? []).map(({ title, detail }) => ({
      subject: markdownCode(name),
      text: markdownSentence(`${title}. ${detail}`),
    }));
    const withNeeds = restore.map((step, at) =>
      at === 0 && needs.length > 0 ? { ...step, needs: [...(step.needs ?? []), ...needs] } : step,
    );
    return [...download, ...repositories, ...withNeeds];
  };
  const steps = stepsWith({ backups, backup }, { env, access });
  const unread = storageAddressesOf(config).flatMap((location) => {
    const error = access.get(location)?.unread;
    return error === undefined || steps.length === 0 ? [] : { cluster: name, location, error };
  });
  return {
    ...locations,
    encryptsOnlyExports: definition !== undefined && encryptsOnlyExports(definition.capabilities),
    verdict: verdictReport(verdict, now),
    newest: backup?.files.find(isUsableFile),
    passphrase,
    previousPassphrases,
    system: definition?.title ?? system,
    address: definition?.secretBinding(connection) ?? '',
    steps,
    unread,
    rehearsal: rehearsalText(definition, list),
    printer: {
      environment: environmentText({ env, access }, definition?.addressVariables),
      steps: stepsWith(withoutCopies, { env, access }),
      commonSteps: stepsWith(withoutCopies, { env: {}, access: new Map() }),
    },
  };
}

/** Variables that decide which folders and remotes a process finds. None is a secret. */
const LOCATION_VARIABLES =
  /^(HOME|USERPROFILE|APPDATA|XDG_CONFIG_HOME|RCLONE_(CONFIG|CA_CERT|CLIENT_CERT)|SSL_CERT_FILE|NODE_EXTRA_CA_CERTS|AWS_\w*(CA_BUNDLE|PROFILE|REGION|ENDPOINT|CONFIG_FILE|CREDENTIALS_FILE)\w*)$/;

function environmentText(
  { env, access }: Pick<RecoverySheetFacts, 'env' | 'access'>,
  addressVariables: readonly string[] = [],
): string {
  const names = Object.keys(env).filter(
    (name) =>
      (LOCATION_VARIABLES.test(name) || addressVariables.includes(name)) &&
      (env[name] ?? '') !== '',
  );
  // A process may have no rclone, or no password for its configuration.
  const hasRclone = [...access.values()].some(({ remotes }) => remotes !== undefined);
  return JSON.stringify([hasRclone, names.sort().map((name) => [name, env[name]])]);
}

function rehearsalText(
  definition: SystemDefinition | undefined,
  { backups, unknown }: BackupList,
): string {
  if (definition?.capabilities.hosted?.rehearse !== undefined && !backups.some(isStored)) {
    return 'not known, because rehearsals run on the platform';
  }
  if (definition !== undefined && definition.loadRehearsal === undefined) {
    return `restores of ${definition.title} can't be rehearsed here. ${definition.noRehearsalAdvice ?? ''}`.trim();
  }
  if (unknown.some(({ what }) => what === 'backupFolder'))
    return "not known, because the backup folder can't be read";
  const [last] = backups
    .filter(isStored)
    .flatMap(filesInFolder)
    .flatMap(({ manifest }) => manifest.drill ?? [])
    .sort((one, other) => Date.parse(other.at) - Date.parse(one.at));
  if (last === undefined) return 'none of these backups has been rehearsed';
  const took = last.seconds === undefined ? '' : `, took ${Math.ceil(last.seconds)} s`;
  return `${last.result === 'ok' ? 'succeeded' : '**failed**'} on ${timeText(last.at)}${took}`;
}

function timeText(time: string): string {
  return `${time.slice(0, 16).replace('T', ' ')} UTC`;
}

const WITH_PROGRAM =
  'With Cluster Backup, a location of copies and the passphrase or private key are enough: run `cluster-backup init --from LOCATION`, then `cluster-backup restore CLUSTER`. The steps below work without Cluster Backup.';

/**
 * Returns the text to print: what the reader needs, where backups and copies are, what opens them, and the commands that restore them without
 * this program. It is Markdown, with names and paths as code, so that they look the same as plain text and rendered.
 *
 * @param missing names of clusters that could not be read from the configuration
 */
export function recoverySheet(
  clusters: readonly RecoverySheetCluster[],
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
    ...clusters.flatMap(({ unread = [] }) => unread.map(unreadText)),
    ...(clusters.some(({ copies, steps }) => copies.length > 0 && steps.length > 0)
      ? [WITH_PROGRAM]
      : []),
    needsText(clusters),
  ];
  const steps = clusters.flatMap((cluster) => cluster.steps);
  const parts = clusters.map((cluster) =>
    clusterText(cluster, [...encryptionScopeFacts(cluster), ...verdictFacts(cluster)]),
  );
  return `${[...head, ...parts, ...failuresText(steps)].join('\n\n')}\n`;
}

/** Returns the text whose change makes a printed page outdated: everything except what each new backup changes. */
export function stableSheetText(cluster: RecoverySheetCluster, steps = cluster.steps): string {
  const { verdict: _, rehearsal: __, ...stable } = cluster;
  return clusterText({ ...stable, steps, passphrase: undefined, previousPassphrases: [] }, []);
}

function clusterText(cluster: RecoverySheetCluster, backupFacts: [string, string][]): string {
  const { name, system, address, backupFolder, copies, steps, passphrase } = cluster;
  const facts: [string, string][] = [
    ['Cluster', `${system} at ${markdownCode(address)}`],
    ['Backups', markdownCode(`${backupFolder}/${name}`)],
    ...copies.map((copy): [string, string] => ['Copies', markdownCode(copy)]),
    ['Encryption', encryptionText(cluster)],
    ...backupFacts,
  ];
  if (cluster.rehearsal !== undefined) facts.push(['Last rehearsal', cluster.rehearsal]);
  const lines = [`## ${name}`, facts.map(([title, text]) => `- ${title}: ${text}`).join('\n')];
  // Printed exactly, including spaces.
  if (passphrase !== undefined) lines.push(`Passphrase:\n\n${markdownBlock(passphrase)}`);
  for (const previous of cluster.previousPassphrases ?? []) {
    lines.push(`Previous passphrase:\n\n${markdownBlock(previous)}`);
  }
  if (steps.length === 0) {
    lines.push(
      "These backups are stored on the platform. Restore them there. This page has no commands for that, and the backup folder and its copies can't restore this cluster.",
    );
  }
  for (const { title, commands, note } of steps) {
    lines.push(`${title}:`, markdownBlock(commands, 'sh'), ...(note === undefined ? [] : [note]));
  }
  return lines.join('\n\n');
}

/** It is not part of `stableSheetText`, because a printed page without it restores just as well. */
function encryptionScopeFacts(cluster: RecoverySheetCluster): [string, string][] {
  if (cluster.encryption === 'none' || cluster.encryptsOnlyExports !== true) return [];
  return [['It encrypts', 'only the exports, not the backups on the platform']];
}

function verdictFacts({ verdict, newest, steps }: RecoverySheetCluster): [string, string][] {
  if (verdict === undefined) return [];
  const { reasons, backupId, takenAt } = verdict;
  const sentences = [verdictHeadline(verdict), ...reasons.map(({ text }) => markdownCode(text))];
  const facts: [string, string][] = [['Verdict when this page was printed', sentences.join(' ')]];
  if (reasons[0] !== undefined) facts.push(['Next step', markdownCode(reasons[0].next)]);
  if (steps.length === 0 || backupId === undefined) return facts;
  if (newest === undefined) {
    const text = 'on the platform. The commands below get a backup that was downloaded from there.';
    return [...facts, ['That backup', text]];
  }
  const { file, readLive } = newest.manifest;
  const time = takenAt === undefined ? 'time not known' : timeText(takenAt);
  facts.push(['That backup', `${markdownCode(file)}, ${time}`]);
  if (readLive !== undefined) facts.push(['Consistency', readLiveText(readLive.map(markdownCode))]);
  return facts;
}

function encryptionText({ encryption, passphrase }: RecoverySheetCluster): string {
  if (encryption === 'none') return 'none';
  return passphrase === undefined ? decryptionSecretText(encryption) : 'the passphrase below';
}
