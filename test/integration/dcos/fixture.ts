import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemById, systems } from '../../../src/systems/registry';
import { createOperations, type Operations } from '../../../src/runtime/operations';
import { resolveCluster, type ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';
import { parseConfig } from '../../../src/core/config/parse';
import { toErrorInfo } from '../../../src/core/errors';
import type { HostedBackup, HostedListing } from '../../../src/core/model/model';
import type { HostedRestorePlan } from '../../../src/core/model/plan';
import type { RunContext } from '../../../src/core/ports';
import { waitFor } from '../../programs/wait';
import type { DcosRequest, DcosMock, DcosMockOptions } from '../../mocks/dcos/contract';
import { startDcosMock } from '../../mocks/dcos/server';
import { expectHosted, expectHostedPlan } from '../../support/expectResult';

/** Long enough for a slow machine. */
const IDLE_TIMEOUT_SECONDS = 20;

/** A mock DC/OS, a backup folder, an activity log, and the operations as callers use them. */
export class DcosFixture {
  readonly operations: Operations;
  readonly backupFolder: string;
  /** All reported phases, log lines and errors. */
  readonly reported: string[] = [];

  private constructor(
    readonly server: DcosMock,
    readonly folder: string,
    env: Record<string, string>,
  ) {
    this.backupFolder = join(folder, 'vault');
    this.operations = createOperations({
      activities: join(folder, 'activities'),
      by: 'test',
      env,
      state: join(folder, 'state'),
    });
  }

  static async make(options: DcosMockOptions = {}, env = {}): Promise<DcosFixture> {
    const folder = await mkdtemp(join(tmpdir(), 'cb-dcos-'));
    return new DcosFixture(await startDcosMock(options), folder, env);
  }

  async remove(): Promise<void> {
    await this.server.close();
    await rm(this.folder, { recursive: true, force: true });
  }

  /** Returns a configured cluster. By default, it logs in as the administrator. */
  cluster(
    fields: Record<string, unknown> = { user: this.server.admin.user, password: PASSWORD },
    secrets: Record<string, string> = { password: this.server.admin.password },
  ): Promise<ResolvedCluster> {
    const { address } = this.server;
    const { timeouts, ...more } = fields;
    const limits = { silence: IDLE_TIMEOUT_SECONDS, ...(timeouts as object | undefined) };
    const entry = {
      system: 'dcos',
      address,
      backupFolder: this.backupFolder,
      timeouts: limits,
      ...more,
    };
    const text = JSON.stringify({ clusters: { prod: entry } });
    const file = join(this.folder, 'cluster-backup.jsonc');
    const parsed = parseConfig(text, file, { systems, defaultBackupFolder: this.backupFolder });
    const [config] = parsed.clusters;
    const system = systemById('dcos');
    if (config === undefined || system === undefined) {
      throw new Error(JSON.stringify(parsed.problems));
    }
    return resolveCluster(config, system, ({ reference }) =>
      Promise.resolve('secret' in reference ? (secrets[reference.secret] ?? '') : ''),
    );
  }

  /** Returns the administrator's cluster with other timeouts. */
  withTimeouts(timeouts: Record<string, number>): Promise<ResolvedCluster> {
    return this.cluster({ user: this.server.admin.user, password: PASSWORD, timeouts });
  }

  /** Returns a context that records everything reported to it. */
  context(signal = new AbortController().signal): RunContext {
    const tell = (line: string) => void this.reported.push(line);
    return {
      signal,
      progress: ({ phase }) => tell(phase),
      log: { debug: tell, info: tell, warn: tell, error: tell },
      clock: { now: () => new Date() },
    };
  }

  async create(label?: string, of?: ResolvedCluster, run = this.context()): Promise<HostedBackup> {
    const cluster = of ?? (await this.cluster());
    return this.#heard(
      expectHosted(this.operations.backup({ cluster, mode: 'service', label }, run)),
    );
  }

  async list(of?: ResolvedCluster): Promise<HostedListing> {
    const cluster = of ?? (await this.cluster());
    return this.#heard(this.operations.listHosted({ cluster }, this.context()));
  }

  async plan(id: string, safetyBackup = false, of?: ResolvedCluster): Promise<HostedRestorePlan> {
    const cluster = of ?? (await this.cluster());
    const source = { kind: 'hosted' as const, id };
    return this.#heard(
      expectHostedPlan(
        this.operations.planRestore({ source, cluster, safetyBackup }, this.context()),
      ),
    );
  }

  /** Plans and restores. */
  async restore(id: string, of?: ResolvedCluster, run = this.context()) {
    const plan = await this.plan(id, false, of);
    return this.restorePlanned(plan, of, run);
  }

  async restorePlanned(plan: HostedRestorePlan, of?: ResolvedCluster, run = this.context()) {
    const cluster = of ?? (await this.cluster());
    const source = { kind: 'hosted' as const, id: plan.backup.id };
    const result = await this.#heard(this.operations.restore({ source, cluster, plan }, run));
    assert.ok(result.hosted);
    return { ...result, hosted: result.hosted };
  }

  /** Plans and deletes. */
  async delete(id: string, of?: ResolvedCluster, run = this.context()): Promise<void> {
    const cluster = of ?? (await this.cluster());
    const ref = { id };
    const plan = await this.#heard(this.operations.planHostedRemove({ cluster, ref }, run));
    await this.#heard(
      this.operations.remove({ cluster, plans: [plan], backupFolder: cluster.backupFolder }, run),
    );
  }

  /** Returns the requests whose method and path match. */
  requestsMatching(line: RegExp): DcosRequest[] {
    return this.server.requests.filter(({ method, path }) => line.test(`${method} ${path}`));
  }

  until(what: string, isSo: () => boolean): Promise<unknown> {
    return waitFor(what, () => Promise.resolve(isSo() || undefined), {
      timeoutMs: 60_000,
      everyMs: 20,
    });
  }

  /** Resets the server and the local files. */
  async clear(): Promise<void> {
    this.server.clear();
    this.reported.length = 0;
    await rm(this.folder, { recursive: true, force: true });
    await mkdir(this.folder);
  }

  /** Returns all reported text and the content of the activity log, state and backup folder. */
  async traces(): Promise<string> {
    const files = await readdir(this.folder, { recursive: true, withFileTypes: true });
    const texts = files
      .filter((file) => file.isFile())
      .map((file) => readFile(join(file.parentPath, file.name), 'utf8'));
    return [...this.reported, ...(await Promise.all(texts))].join('\n');
  }

  async #heard<T>(work: Promise<T>): Promise<T> {
    try {
      return await work;
    } catch (error) {
      this.reported.push(JSON.stringify(toErrorInfo(error)));
      throw error;
    }
  }
}

export const PASSWORD = { secret: 'password' };
export const LIST = /^GET \/system\/v1\/backup\/v1\/list/;
/** The request that polls one backup. */
export const POLL = /^GET \/system\/v1\/backup\/v1\/list\?prefix=/;
export const CREATE = /^POST \/system\/v1\/backup\/v1\/create/;
export const RESTORE = /^POST \/system\/v1\/backup\/v1\/restore/;
export const DELETE = /^DELETE \/system\/v1\/backup\/v1\/delete/;
export const LOGIN = /^POST \/acs\/api\/v1\/auth\/login/;
