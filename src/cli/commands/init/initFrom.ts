import { isDeepStrictEqual } from 'node:util';
import type { ClusterAtLocation } from '../../../runtime/newMachine/findClusters';
import type { ProposedCluster } from '../../../runtime/newMachine/recoveredCluster';
import { configErrors } from '../../../core/config/configErrors';
import { settingName } from '../../../core/config/offSettings';
import { hasAddress } from '../../../core/config/recoveredEntry';
import { locationsOf, locationText, parseCopyAddress } from '../../../core/copies/copyAddress';
import { coreErrors } from '../../../core/errors';
import type { Notice, Sheet } from '../../../core/model/sheet';
import {
  newestBackupsTable,
  offLines,
  offText,
  rivalsWarning,
  settingLines,
} from '../../../sheets/recoveredCluster';
import { expandHome } from '../../../core/util/home';
import { listText } from '../../../text/figures';
import type { Cli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import { toFields } from '../../init/clusterChoices';
import { isScheduled } from '../../init/noteSchedules';
import { noteSecrets } from '../../init/noteSecrets';
import { askYesOrNo } from '../../terminal/questions';
import { absolutePath } from '../../terminal/terminal';
import { type Added, restoreAndProtect } from './restoreAndProtect';
import { type InitOptions, readExistingClusters } from './runInit';
import type { ClusterConfig } from '../../../core/config/parse';
import { secretName, secretVariable } from '../../../core/config/secrets';
import type { GivenSecrets } from '../../../flows/setup/openAtLocation';
import { recover, type RecoveredCluster } from '../../../flows/setup/recover';
import { readEnvironmentSecret } from '../../../runtime/secrets/environmentSecret';
import { withBucketKeys } from '../../bucketKeys';
import { terminalCaller } from '../../init/terminalCaller';
import { readSecretVariable, requireSystem } from '../../secrets';
import { assertCanConfirm } from '../../terminal/prompt';
import { isRecoveryTest } from '../../../flows/setup/setupState';
import { awaitsRestore } from '../../awaitsRestore';
import { programCall } from '../../terminal/programCall';

/** `init --from`: shows the clusters at a location, and adds them to the configuration. */
export async function initFrom(
  cli: Cli,
  from: string,
  name: string | undefined,
  options: InitOptions,
): Promise<void> {
  if (options.system !== undefined || options.encrypt !== undefined) {
    throw cliErrors.usage({
      message: 'With --from, the cluster type and the encryption are those of the backups.',
      next: 'Remove --system, --encrypt and --no-encrypt.',
    });
  }
  const { file, taken } = await readExistingClusters(cli);
  const address = parseCopyAddress(from);
  const isFolder = typeof address === 'object' && address.kind === 'folder';
  const given = isFolder ? localPath(cli, from) : from;
  const { backupFolder } = options;
  let waiting: Waiting[] = [];
  const { at, isTest, added } = await recover({
    ...terminalCaller(cli, file, canAsk(cli, options)),
    lostMachine: options.machine,
    atLocation: (list) => withBucketKeys(cli, given, () => list(given)),
    async chooseClusters(found) {
      const search = { ...found, file, taken, name };
      if (canAsk(cli, options)) waiting = await findWaiting(cli, search, options);
      return chooseClusters(cli, search, waiting, options);
    },
    showProposal: (proposed, isPlain) => show(cli, proposed, isPlain),
    confirm: ({ config }) => confirm(cli, config, options),
    showAdded: (cluster) => showAdded(cli, cluster, options),
    given: {
      isTest: options.test,
      backupFolder: backupFolder === undefined ? undefined : localPath(cli, backupFolder),
      secrets: (cluster) => givenSecrets(cli, cluster, options),
      connection: (proposed) => givenConnection(cli, proposed, options),
    },
  });
  if (added.length + waiting.length === 0)
    throw cliErrors.notConfirmed({ message: 'No cluster was added.' });
  const clusters = added.map(toJson);
  cli.out.document({ file, from: at, clusters });
  await restoreAndProtect(cli, [...waiting, ...clusters], {
    canAsk: canAsk(cli, options),
    isTest: isTest || waiting.some((cluster) => cluster.isTest),
  });
}

const canAsk = (cli: Cli, { yes }: InitOptions) => cli.interactive && yes !== true;
const localPath = (cli: Cli, path: string) => absolutePath(cli.terminal, expandHome(path));

interface Search {
  at: string;
  file: string;
  clusters: readonly ClusterAtLocation[];
  taken: readonly string[];
  name: string | undefined;
}

type Waiting = Added & { isTest: boolean };

/** Returns the clusters that an earlier run with these options has added, and not restored. */
async function findWaiting(cli: Cli, { at, clusters, name }: Search, options: InitOptions) {
  const waiting: Waiting[] = [];
  for (const config of (await readExistingClusters(cli)).clusters) {
    const found = clusters.find((cluster) => cluster.name === config.name);
    if (found === undefined || found.name !== (name ?? found.name)) continue;
    if (
      ![config.backupFolder, ...locationsOf(config)].includes(at) ||
      !(await awaitsRestore(cli, config))
    )
      continue;
    const line = await recoveredLine(cli, config, found);
    const isTest = isRecoveryTest(config);
    const fields = toFields(cli, await requireSystem(cli, config), options.set ?? []);
    const isSame = isDeepStrictEqual({ ...config.connection, ...fields }, config.connection);
    if (line && isSame && isTest === (options.test ?? isTest))
      waiting.push({ cluster: found.name, restorable: line.restorable, isTest });
  }
  return waiting;
}

/** Returns the backups of the machine that the earlier run has chosen, unless this run names another one. */
async function recoveredLine(cli: Cli, config: ClusterConfig, found: ClusterAtLocation) {
  const folder = await cli.services.openFolder(config.backupFolder, cli.context.log);
  const { continues } = await folder.records.lineage.read(config.name);
  if (continues.length === 0 || found.isBackupFolder) return found;
  const lines = found.byMachine ?? [found];
  return lines.find((line) => line.continues?.some((id) => continues.includes(id)));
}

/** @throws `core.unknownCluster`, `config.nameTaken`, `cli.usage` */
function chooseClusters(
  cli: Cli,
  search: Search,
  waiting: readonly Waiting[],
  { set }: InitOptions,
): ClusterAtLocation[] {
  const { at, file, clusters: all, taken, name } = search;
  const namesOf = (list: readonly ClusterAtLocation[]) =>
    listText(list.map((one) => `"${one.name}"`));
  const exact = all.filter((one) => one.name === (name ?? one.name));
  const renamed = all.filter(({ renames }) => renames.some(({ from }) => from === name));
  const named = exact.length > 0 ? exact : renamed;
  if (renamed.some((one) => one.name !== name))
    cli.out.alert(`"${name}" was renamed to ${namesOf(renamed)}, which has its backups.`);
  if (named.length === 0) {
    throw coreErrors.unknownCluster({
      message: `There is no backup of "${name}" at ${locationText(at)}.`,
      next: `It has backups of ${namesOf(all)}.`,
    });
  }
  const known = named.filter((one) => taken.includes(one.name));
  const chosen = named.filter((one) => !known.includes(one));
  const message = `${file} already has ${namesOf(known)}, which is kept as it is.`;
  const next = `To finish its setup, run "${programCall()} init NAME". To add the cluster to another file, add --config FILE.`;
  if (chosen.length + waiting.length === 0) throw configErrors.nameTaken({ message, next });
  if (known.length > waiting.length) cli.out.alert(`${message} ${next}`);
  else if (known.length > 0) cli.out.note(message);
  if (set !== undefined && chosen.length > 1) {
    throw cliErrors.usage({
      message: `--set describes one cluster, but ${locationText(at)} has ${namesOf(chosen)}.`,
      next: 'Name the cluster after "init", and run the command once for each.',
    });
  }
  if (chosen.length > 1) cli.out.note(`${locationText(at)} has backups of ${namesOf(chosen)}.`);
  return chosen;
}

async function confirm(cli: Cli, { name, file }: ClusterConfig, { yes }: InitOptions) {
  assertCanConfirm(cli, yes, `Adding "${name}" with these settings`);
  return yes === true || askYesOrNo(cli, `Add "${name}" to ${file}?`, { enterMeans: 'yes' });
}

function showAdded(cli: Cli, { proposed, config }: RecoveredCluster, options: InitOptions): void {
  cli.out.text(`Added "${config.name}" to ${config.file}\n`);
  cli.out.note(`Its new backups are stored in ${config.backupFolder}`);
  if (config.policy?.schedules?.length)
    cli.out.note('Its schedules wait until you restore it or back it up.');
  if (!canAsk(cli, options) || !isScheduled(config)) noteSecrets(cli, config, proposed.system);
  const warning = offText(proposed.off);
  if (warning !== undefined) cli.out.alert(warning);
}

function toJson({ proposed: { found, onlyOlder, stored, off }, config }: RecoveredCluster) {
  return {
    cluster: config.name,
    system: config.system,
    vault: config.backupFolder,
    backups: found.backups.length,
    restorable: found.restorable,
    ...(onlyOlder && { isOlder: true }),
    storedAt: stored?.written,
    off: [...new Set(off.map(settingName))],
  };
}

function show({ out, context }: Cli, proposed: ProposedCluster, isPlain: boolean): void {
  const { found, system, stored, settings, connection, ownLocation, off, at } = proposed;
  const notice = (title: string, lines: string[]): Notice | false =>
    lines.length > 0 && { tone: 'info', title, groups: [{ lines }] };
  const sheet: Sheet = {
    title: `${found.name} (${system.title})`,
    facts: [
      ['Location', at],
      ['Machine', found.sample.backup.manifest.machine?.name],
      ['Encryption', isPlain && 'none'],
      stored === undefined
        ? ['Configuration', 'none could be read, so only the cluster type is known']
        : ['Configuration', stored.written, { as: 'time' }],
    ],
    notices: [
      notice('Settings', settingLines({ ...settings, ...ownLocation })),
      notice('Connection of the lost machine', settingLines(connection)),
      notice('Off until you turn them on', offLines(off)),
    ],
    tables: [newestBackupsTable(found.backups, found.restorable)],
  };
  out.sheet(sheet, context.clock.now());
  out.text('\n');
  const rivals = rivalsWarning(found);
  if (rivals !== undefined) out.alert(rivals);
}

/** @throws `cli.usage` if the options don't say where the cluster is, and nobody can be asked */
function givenConnection(
  cli: Cli,
  { found: { name }, system, stored, connection }: ProposedCluster,
  options: InitOptions,
) {
  const fields = toFields(cli, system, options.set ?? []);
  if (options.sameConnection === true && stored !== undefined)
    return { fields: { ...connection, ...fields }, isComplete: true };
  if (canAsk(cli, options)) return { fields, isComplete: hasAddress(fields) };
  const usesDefaults = stored !== undefined && Object.keys(connection).length === 0;
  if (hasAddress(fields) || usesDefaults) return { fields, isComplete: true };
  const field = ['address', 'host', 'kubeconfig', 'project'].find(
    (key) => key in system.schema.shape,
  );
  const orSame = stored === undefined ? '' : ', or --same-connection to use the stored connection';
  throw cliErrors.usage({
    message: `It is not known where "${name}" is now.`,
    next: `Add --set ${field ?? 'FIELD'}=VALUE${orSame}.`,
  });
}

async function givenSecrets(
  cli: Cli,
  { name, encryption }: ClusterAtLocation,
  { passphraseEnv: env, privateKey }: InitOptions,
): Promise<GivenSecrets> {
  const privateKeyFile = privateKey && absolutePath(cli.terminal, privateKey);
  if (env !== undefined) {
    const value = readSecretVariable(cli, env, '--passphrase-env');
    return { privateKeyFile, passphrase: { value, reference: { env } } };
  }
  const secret = secretName(name, encryption === 'openpgp' ? 'privateKeyPassphrase' : 'passphrase');
  const value = await readEnvironmentSecret(cli.terminal.env, secretVariable(secret));
  if (value === undefined) return { privateKeyFile };
  cli.out.maskSecret(value);
  return { privateKeyFile, passphrase: { value, reference: { secret } } };
}
