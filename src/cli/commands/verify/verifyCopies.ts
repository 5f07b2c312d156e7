import type { ClusterConfig } from '../../../core/config/parse';
import { locationText } from '../../../core/copies/copyAddress';
import { type ErrorInfo, fromErrorInfo } from '../../../core/errors';
import { sharedProgress } from '../../../core/operations/copy/copyBackups';
import type {
  CopyResult,
  CopyVerificationReport,
} from '../../../core/operations/verify/verifyCopies';
import { copyScheduleOf } from '../../../core/schedule/copyVerificationDue';
import { defined } from '../../../core/util/defined';
import { copyResultSheet } from '../../../sheets/result';
import { counted } from '../../../text/figures';
import type { Cli } from '../../cli';
import { cliErrors, EXIT } from '../../cliErrors';
import { selectClustersWithPolicy } from '../../lookup/clustersWithPolicy';

type Which = 'due' | 'all';

/** One location in the `--json` output. */
interface VerifiedLocation extends Omit<CopyVerificationReport, 'oldestCheck' | 'nextAt'> {
  cluster: string;
}

/** Runs `verify --copies`. */
export async function verifyAllCopies(cli: Cli, name: string | undefined, all: boolean) {
  const clusters = await selectClustersWithPolicy(cli, name, { all, without: true });
  const copies = await verifyCopiesOf(cli, clusters, 'all');
  if (copies.length === 0) {
    throw cliErrors.usage({
      message: `${name === undefined ? 'No cluster has a' : `Cluster "${name}" has no`} location for copies.`,
      next: 'Add "copies" to the configuration. To verify a single copy, pass its address.',
    });
  }
  cli.out.document({ copies });
  const failure = failureOfCopies(copies, 'all');
  if (failure !== undefined) throw fromErrorInfo(failure);
  for (const { name: cluster, backupFolder } of clusters) {
    if (!copies.some((at) => at.cluster === cluster && at.results.length === 0)) continue;
    // A cluster whose platform stores all backups has nothing to copy.
    const folder = await cli.services.openFolder(backupFolder, cli.context.log);
    if ((await folder.list(cluster)).length > 0) cli.outcome.exit ||= EXIT.incomplete;
  }
}

/** Verifies the copies of clusters, at all locations of a cluster in parallel, and prints each result. */
export async function verifyCopiesOf(
  cli: Cli,
  clusters: readonly ClusterConfig[],
  which: Which,
): Promise<VerifiedLocation[]> {
  const operations = await cli.operations();
  const verified: VerifiedLocation[] = [];
  for (const { name: cluster, backupFolder, policy = {} } of clusters) {
    const locations = (policy.copies ?? []).flatMap((target) => {
      const schedule = which === 'due' ? copyScheduleOf(policy, target) : undefined;
      return which === 'due' && schedule === undefined ? [] : { to: target.to, schedule };
    });
    const progress = sharedProgress(locations.length, cli.context.progress, 'Verifying copies at');
    const verifying = locations.map(async ({ to, schedule }) => {
      const onResult = (result: CopyResult) => cli.out.result(copyResultSheet(to, result));
      const { results, remarks, error } = await operations.verifyCopies(
        { backupFolder, cluster, to, schedule, onResult },
        { ...cli.context, progress: progress() },
      );
      return { cluster, to, results, remarks, ...defined({ error }) };
    });
    verified.push(...(await Promise.all(verifying)));
  }
  for (const location of verified) printSummary(cli, location, which);
  return verified;
}

function printSummary({ out }: Cli, location: VerifiedLocation, which: Which): void {
  const { cluster, to, results, remarks, error } = location;
  const where = `of "${cluster}" at ${locationText(to)}`;
  // Without a schedule there are no remarks. Copies that failed in the same way get one warning.
  const errors = which === 'all' ? results.flatMap((result) => result.error ?? []) : [];
  const distinct = new Map(errors.map((one) => [one.code + one.next, one]));
  const warnings = [...remarks, ...(distinct.size > 1 ? distinct.values() : [])];
  for (const { message, next } of warnings) out.warn(`${message} ${next}`);
  const intact = results.filter(({ result }) => result === 'ok').length;
  if (results.length > 0)
    out.note(`${intact} of ${counted(results.length, 'copy', 'copies')} ${where}: intact.`);
  else if (error !== undefined) out.warn(`The copies ${where} were not verified: ${error.message}`);
  else if (which === 'all') out.warn(`There are no copies ${where}.`);
  else if (remarks.length === 0) out.note(`No copies ${where} are due for verification.`);
}

/**
 * Returns the error with which the command ends: damage comes first. On a schedule, it is no failure that a copy can't
 * be read by design, or that another process is verifying.
 */
export function failureOfCopies(
  locations: readonly VerifiedLocation[],
  which: Which,
): ErrorInfo | undefined {
  const results = locations.flatMap((location) => location.results);
  const damage = results.find(({ result }) => result === 'damaged' || result === 'missing')?.error;
  if (damage !== undefined) return { ...damage, category: 'refused' };
  const errors = [...locations, ...(which === 'all' ? results : [])].flatMap(
    ({ error }) => error ?? [],
  );
  const error = errors.find(({ code }) => which === 'all' || code !== 'vault.locked');
  return error && { ...error, category: 'failed' };
}
