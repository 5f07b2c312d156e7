import { join } from 'node:path';
import type { ClusterConfig } from '../../core/config/parse';
import { locationText, writableLocations } from '../../core/copies/copyAddress';
import { throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { ScheduleRecord, TestProblem } from '../../core/model/scheduleRecord';
import { newlyJoinedGroups } from '../../host/environment/processAccount';
import { withAdapter } from '../../runtime/cluster/withAdapter';
import { findMissingSecrets } from '../../runtime/setup/agentConfiguration';
import { testWritingAt, testWritingInFolder } from '../../runtime/storage/testWriting';
import { listText } from '../../text/figures';
import type { Cli } from '../cli';
import type { CheckFinding } from '../doctor/check';
import { checkBackupFolder } from '../doctor/checkBackupFolder';
import { checkConnection, checkEncryption } from '../doctor/checkCluster';
import { checkIncremental } from '../doctor/checkIncremental';
import { queryClusterStatuses } from '../lookup/clusterStatuses';
import { createSecretLookup, resolveClusterSecrets } from '../secrets';
import { SETUP_COMMAND } from '../../core/schedule/scheduleRunner';

const CONNECTION_SECONDS = 30;
/** The codes of errors that this machine's file permissions cause. */
const DENIED = /^(vault\.not(Writable|Readable)|config\.unreadable)$/;

type Findings = Pick<ScheduleRecord, 'problems' | 'passed' | 'told'>;
type Subject = Pick<TestProblem, 'what' | 'location'>;

/** Tries what a cluster's next backup needs. It adds to `found` at once, so a test that runs out of time loses nothing. */
export class ClusterTest {
  /** A step was denied, and this process lacks a group of its user. */
  lacksGroup = false;

  constructor(
    private readonly cli: Cli,
    private readonly cluster: ClusterConfig,
    readonly found: Findings,
  ) {}

  /** @param recipients by their IDs: sends the test notification */
  async run(recipients: ReadonlyMap<string, () => Promise<void>>): Promise<void> {
    const { cli, cluster, found } = this;
    const missing = await findMissingSecrets(cluster, createSecretLookup(cli, false));
    const store = `To store it for the schedules, run "${SETUP_COMMAND}".`;
    for (const { message } of missing) this.add({ what: 'secrets', message, next: store });
    found.told = found.told.filter((id) => recipients.has(id));
    const untold = [...recipients].filter(([id]) => !found.told.includes(id));
    await Promise.all([
      this.testBackup(),
      ...writableLocations(cluster.policy?.copies).map((copy) =>
        this.attemptOnce({ what: 'copies', location: locationText(copy.to) }, () =>
          testWritingAt(copy, cluster.name, cli.context.signal),
        ),
      ),
      ...untold.map(async ([id, send]) => {
        if (await this.attempt({ what: 'alerts' }, send)) found.told.push(id);
      }),
    ]);
  }

  /** Leaves out the steps that would only repeat a problem. */
  private async testBackup(): Promise<void> {
    const { cli, cluster } = this;
    const { backupFolder, name } = cluster;
    const canWrite = await this.attempt({ what: 'vault' }, async () => {
      const folder = await cli.services.openFolder(backupFolder, cli.context.log);
      await folder.assertWritable();
      await testWritingInFolder(join(backupFolder, name));
    });
    const [status = {}] = await queryClusterStatuses(cli, [cluster], CONNECTION_SECONDS);
    const definition = await cli.services.system(cluster.system);
    const connection = checkConnection(name, status, definition);
    if (status.error) await this.addError({ what: 'connection' }, status.error);
    else this.addIfBad('connection', connection);
    if (!canWrite) return;
    for (const check of await checkBackupFolder(cli, backupFolder, [cluster]))
      this.addIfBad(check.what, check);
    const encryption = await checkEncryption(cli, cluster);
    this.addIfBad('encryption', encryption);
    if (connection.state === 'bad' || encryption.state === 'bad') return;
    if (definition?.capabilities.incremental)
      for (const check of await checkIncremental(cli, cluster, undefined))
        this.addIfBad('incremental', check);
    if (definition?.capabilities.testHelper)
      await this.attemptOnce({ what: 'helper' }, () => this.testHelper());
  }

  private async testHelper(): Promise<void> {
    const { services, terminal, context } = this.cli;
    const resolved = await resolveClusterSecrets(this.cli, this.cluster, { ask: false });
    const environment = { state: (await services.folders()).state, env: terminal.env };
    await withAdapter(resolved, environment, async (adapter, { capabilities }) => {
      await capabilities.testHelper?.(adapter.connections, context);
    });
  }

  private async attemptOnce(subject: Subject, step: () => Promise<void>): Promise<void> {
    const id = subject.location ?? subject.what;
    const { passed } = this.found;
    if (!passed.includes(id) && (await this.attempt(subject, step))) passed.push(id);
  }

  private async attempt(subject: Subject, step: () => Promise<void>): Promise<boolean> {
    const error = await step().then(() => undefined, toErrorInfo);
    if (error !== undefined) await this.addError(subject, error);
    return error === undefined;
  }

  private async addError(subject: Subject, error: Record<'code' | 'message' | 'next', string>) {
    const definition = await this.cli.services.system(this.cluster.system);
    const isDenied =
      DENIED.test(error.code) || error.code === definition?.capabilities.socketDeniedCode;
    const groups = isDenied ? await newlyJoinedGroups() : [];
    let { next } = error;
    if (groups.length > 0) {
      this.lacksGroup = true;
      // A user's service manager keeps its groups for as long as it runs, so a new login does not help.
      next = `The schedules were started before this user joined the group ${listText(groups)}. Reboot, or run "sudo systemctl restart user@${process.getuid?.()}", which restarts all of this user's services and ends a desktop session.`;
    } else if (isDenied) {
      // A systemd unit allows only the folders that were configured when it was written.
      next += ` If it works in a terminal, run "${SETUP_COMMAND}" again.`;
    }
    this.add({ ...subject, message: error.message, next });
  }

  private addIfBad(what: string, { state, message, next }: CheckFinding): void {
    if (state === 'bad') this.add({ what, message, next });
  }

  /** Several steps report the same missing secret. */
  private add(problem: TestProblem): void {
    throwIfCancelled(this.cli.context.signal);
    const { problems } = this.found;
    if (!problems.some(({ message }) => problem.message.includes(message))) problems.push(problem);
  }
}
