import { type Command, Option } from 'commander';
import { coreErrors, type ErrorInfo, fromErrorInfo, throwIfCancelled } from '../../../core/errors';
import type { ClusterConfig } from '../../../core/config/parse';
import { toPolicyBackup } from '../../../core/backups/policyBackup';
import { isUnwritable } from '../../../core/operations/optionalWrite';
import {
  DEFAULT_MB_PER_SECOND,
  nextToVerify,
  type VerifySchedule,
  verifyScheduleOf,
} from '../../../core/schedule/verificationDue';
import type { Verification } from '../../../core/model/model';
import type { Cli, WithCli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import { selectClustersWithPolicy } from '../../lookup/clustersWithPolicy';
import { counted } from '../../../text/figures';
import {
  resolveSource,
  resolveSourceDecryption,
  SOURCE_HELP,
  sourceDocument,
  withDecryptionOptions,
} from '../../lookup/source';
import { verificationSheet, verifyResultSheet } from '../../../sheets/result';
import { warningsOf } from '../../../sheets/row';
import { failureOfCopies, verifyAllCopies, verifyCopiesOf } from './verifyCopies';
import { listBackupsOf } from '../../lookup/clusterBackups';
import { availableDecryption } from '../../options/keys';
import { type RehearseOptions, withRehearseOptions } from './rehearseOptions';
import { BackupArgument } from '../../options/atOption';

interface Options extends RehearseOptions {
  restore?: boolean;
  due?: boolean;
  copies?: boolean;
  all?: boolean;
}

export function verifyCommand(program: Command, withCli: WithCli): void {
  const command = withDecryptionOptions(
    program
      .command('verify')
      .description('verify a backup: read all of it, and check checksums and records')
      .addArgument(
        new BackupArgument(
          '[source]',
          `${SOURCE_HELP.replace('newest restorable', 'newest')}; with --due or --copies, the name of a cluster`,
        ),
      )
      .addOption(
        new Option(
          '--restore',
          'rehearse: restore the backup into a temporary system, and compare the result',
        ).conflicts(['due', 'copies', 'all']),
      )
      .option('--due', 'verify the backups and copies that are due according to the policy')
      .option('--copies', 'download all copies now, and compare their checksums; no limit applies')
      .option('--all', 'with --due or --copies: for all clusters that have a policy'),
  );
  withRehearseOptions(command).action(
    withCli<Options>((cli, [text], options) => verify(cli, text, options)),
  );
}

export async function verify(cli: Cli, text: string | undefined, options: Options): Promise<void> {
  const { due, copies, all, restore } = options;
  if (!restore) assertNoRehearseOptions(options);
  if (due && copies) {
    throw cliErrors.usage({
      message: 'Use either --due or --copies, not both.',
      next: '--due also verifies the copies that are due.',
    });
  }
  if (copies) return verifyAllCopies(cli, text, all === true);
  if (due) return verifyDueBackups(cli, text, all === true);
  if (text === undefined || all) {
    throw cliErrors.usage({
      message: all ? '--all can only be used with --due or --copies.' : 'No backup was named.',
      next: 'Name a backup, a cluster or a file.',
    });
  }
  if (restore) return (await import('./rehearse')).rehearse(cli, text, options);
  const source = await resolveSource(cli, text);
  const decryption = await resolveSourceDecryption(cli, source, options);
  const operations = await cli.operations();
  const result = await operations.verify({ source: source.ref, decryption }, cli.context);
  const { verification, report, encryption, storedSha256, storedBytes, error } = result;
  cli.out.document({
    source: sourceDocument(source),
    verification,
    encryption,
    storedBytes,
    // A damaged file is only read in part, so its hash is omitted.
    ...(error === undefined && { storedSha256 }),
    report,
  });
  const sheet = verifyResultSheet(source.name, result, source.backup?.backup.manifest.incomplete);
  for (const warning of warningsOf(sheet)) cli.out.warn(warning);
  cli.out.result(sheet);
  if (error !== undefined) throw fromErrorInfo(error);
}

function assertNoRehearseOptions({ dryRun, yes, remove, keysFile, keysEnv }: Options): void {
  if ([dryRun, yes, remove, keysFile, keysEnv].every((one) => one === undefined)) return;
  throw cliErrors.usage({
    message: '--dry-run, --yes, --remove, --keys-file and --keys-env need --restore.',
    next: 'Add --restore, or remove the option.',
  });
}

interface VerifiedBackup {
  cluster: string;
  id: string;
  file: string;
  verification: Verification;
}

/**
 * Verifies what the agent would: all backups and copies that are due according to the policy, least recently verified first.
 *
 * @throws the first damage found, after all backups have been read
 */
async function verifyDueBackups(cli: Cli, name: string | undefined, all: boolean): Promise<void> {
  const schedules = new Map<ClusterConfig, VerifySchedule>();
  for (const cluster of await selectClustersWithPolicy(cli, name, { all })) {
    const { backups } = await listBackupsOf(cli, cluster, { locations: 'never', skipImport: true });
    const schedule = verifyScheduleOf(cluster.policy, backups);
    if (schedule !== undefined) schedules.set(cluster, schedule);
  }
  if (schedules.size === 0) {
    throw cliErrors.usage({
      message: 'No policy has a schedule for verifying backups.',
      next: 'Add "verify" to the policy, e.g. { "every": "30d" }.',
    });
  }
  const checked: VerifiedBackup[] = [];
  let damage: ErrorInfo | undefined;
  for (const [cluster, verify] of schedules) {
    for await (const one of verifyDueOfCluster(cli, cluster, verify)) {
      checked.push(one);
      cli.out.result(verificationSheet(one.file, one.verification));
      if (one.verification.result !== 'ok') damage ??= toDamageError(one);
    }
  }
  const copies = await verifyCopiesOf(cli, [...schedules.keys()], 'due');
  cli.out.document({ checked, copies });
  if (checked.length === 0) cli.out.note('No backups are due for verification.');
  else cli.out.note(`${counted(checked.length, 'backup')} verified.`);
  const failure = damage ?? failureOfCopies(copies, 'due');
  if (failure !== undefined) throw fromErrorInfo(failure);
}

async function* verifyDueOfCluster(
  cli: Cli,
  { name, backupFolder: folder, ...config }: ClusterConfig,
  schedule: VerifySchedule,
): AsyncGenerator<VerifiedBackup> {
  const operations = await cli.operations();
  const backupFolder = await cli.services.openFolder(folder, cli.context.log);
  const decryption = await availableDecryption(cli, { name, backupFolder: folder, ...config });
  // A backup that was left to another process, or can't be read, is not tried again in this run.
  const tried = new Set<string>();
  for (;;) {
    throwIfCancelled(cli.context.signal);
    const backups = (await backupFolder.list(name)).filter(
      ({ manifest }) => !tried.has(manifest.id),
    );
    const next = nextToVerify(schedule, backups.map(toPolicyBackup), cli.services.clock.now());
    const manifest = backups.find((one) => one.manifest.id === next?.id)?.manifest;
    if (manifest === undefined) return;
    const { id, file } = manifest;
    tried.add(id);
    const rate = (schedule.rate ?? DEFAULT_MB_PER_SECOND) * 1_000_000;
    const target = { backupFolder: folder, cluster: name };
    const verification = await operations
      .scheduledCheck({ ...target, id, decryption, rate, schedule }, cli.context)
      .catch(async (error: unknown) => {
        if (!isUnwritable(error)) throw error;
        // A read-only backup folder can still be verified. The result is shown, but not recorded.
        const source = { kind: 'backup', backupFolder: folder, id } as const;
        return (await operations.verify({ source, decryption }, cli.context)).verification;
      });
    if (verification === undefined)
      cli.out.note(`${file} was skipped: another process is verifying backups.`);
    else yield { cluster: name, id, file, verification };
  }
}

function toDamageError({ file, verification }: VerifiedBackup): ErrorInfo {
  const { code, message } = verification;
  const info = coreErrors.notRestorable({
    message: `${file}: ${message ?? 'the backup is damaged.'}`,
    next: 'Use another backup, and check the disk or share.',
  });
  const { category, next } = info;
  return { code: code ?? info.code, category, message: info.message, next };
}
