import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { createOperations } from '../../src/runtime/operations';
import { openBackupFolder } from '../../src/backupFolder/backupFolder';
import { isUsableFile } from '../../src/core/backups/backup';
import type { CopyTarget } from '../../src/core/config/policy';
import type { DecryptionSecrets, RunContext } from '../../src/core/ports';
import type { CopySchedule } from '../../src/core/schedule/copyVerificationDue';

const ignore = () => undefined;

/** The operations on the copies of one cluster, as the command line calls them. */
export class CopyCommands {
  cluster = 'prod';
  readonly operations;
  readonly folder;
  readonly context: RunContext = {
    signal: new AbortController().signal,
    progress: ignore,
    log: { debug: ignore, info: ignore, warn: ignore, error: ignore },
    clock: { now: () => new Date() },
  };

  constructor(
    private readonly backupFolder: string,
    private readonly decryption: DecryptionSecrets = {},
  ) {
    const state = join(dirname(backupFolder), 'state');
    this.operations = createOperations({
      env: {},
      by: 'test',
      state,
      activities: join(state, 'activities'),
    });
    this.folder = openBackupFolder({ folder: backupFolder, clock: this.context.clock });
  }

  private get where() {
    return { backupFolder: this.backupFolder, cluster: this.cluster };
  }

  async tryCopy(target: CopyTarget, progress: RunContext['progress'] = ignore) {
    const params = { ...this.where, targets: [target], encryption: 'none' as const };
    const reports = await this.operations.copyBackups(params, { ...this.context, progress });
    assert.ok(reports?.[0]);
    return reports[0];
  }

  async copy(target: CopyTarget, progress?: RunContext['progress']) {
    const report = await this.tryCopy(target, progress);
    assert.equal(report.error, undefined);
    return report;
  }

  /** Newest first. */
  async states(at: string): Promise<string[]> {
    const { files } = await this.operations.listLocation({ ...this.where, at }, this.context);
    return files.map((file) => file.hidden?.how ?? (isUsableFile(file) ? 'intact' : 'damaged'));
  }

  verify(id: string) {
    return this.operations.scheduledCheck(
      { ...this.where, id, decryption: this.decryption },
      this.context,
    );
  }

  verifyOnSchedule(to: string, schedule: CopySchedule | undefined, now: Date) {
    const context = { ...this.context, clock: { now: () => now } };
    return this.operations.verifyCopies({ ...this.where, to, schedule }, context);
  }

  async verifyCopies(to: string): Promise<string[]> {
    const { results, error } = await this.verifyOnSchedule(to, undefined, new Date());
    assert.equal(error, undefined);
    return results.map(({ result }) => result);
  }

  planRefill(to: string, bucket?: string) {
    return this.operations.planRefill({ cluster: this.listed(to, bucket) }, this.context);
  }

  async refill(to: string, bucket?: string) {
    const plan = await this.planRefill(to, bucket);
    const params = { cluster: this.listed(to, bucket), plan, decryption: this.decryption };
    return this.operations.refill(params, this.context);
  }

  private listed(to: string, bucket: string | undefined) {
    const { backupFolder, cluster: name } = this;
    return { name, system: 'swarm', backupFolder, policy: { copies: [{ to }] }, bucket };
  }
}
