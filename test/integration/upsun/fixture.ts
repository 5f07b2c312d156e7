import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemById, systems } from '../../../src/systems/registry';
import {
  createOperations,
  type Operations,
  type OperationsOptions,
} from '../../../src/runtime/operations';
import { resolveCluster, type ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';
import { parseConfig } from '../../../src/core/config/parse';
import { type ClusterBackupError, isClusterBackupError } from '../../../src/core/errors';
import type { HostedBackup } from '../../../src/core/model/model';
import type { ProgressUpdate, RunContext } from '../../../src/core/ports';
import { startUpsunMock } from '../../mocks/upsun/server';
import type { UpsunMock, UpsunMockOptions } from '../../mocks/upsun/contract';

/** A context that records progress and log lines. */
export type RecordingContext = RunContext & { updates: ProgressUpdate[]; lines: string[] };

/** A mock Upsun, and the operations as callers use them. */
export class UpsunFixture {
  readonly operations: Operations;
  /** The options that the operations were created with. */
  readonly options: OperationsOptions;
  /** All output, to be searched for secrets. */
  readonly #output: string[] = [];

  private constructor(
    readonly mockServer: UpsunMock,
    private readonly folder: string,
  ) {
    const activities = join(folder, 'activities');
    const state = join(folder, 'state');
    this.options = { activities, by: 'test', env: {}, state };
    this.operations = createOperations(this.options);
  }

  static async start(options: UpsunMockOptions = {}): Promise<UpsunFixture> {
    const folder = await mkdtemp(join(tmpdir(), 'cb-upsun-'));
    return new UpsunFixture(await startUpsunMock(options), folder);
  }

  /** Returns a configured cluster. */
  async cluster(
    fields: Record<string, unknown> = {},
    token = this.mockServer.apiToken,
  ): Promise<ResolvedCluster> {
    const backupFolder = join(this.folder, 'vault');
    const entry = {
      system: 'upsun',
      backupFolder,
      token: { secret: 'token' },
      project: this.mockServer.project().project.id,
      apiAddress: this.mockServer.apiAddress,
      authAddress: this.mockServer.authAddress,
      ...fields,
    };
    const text = JSON.stringify({ clusters: { shop: entry } });
    const file = join(this.folder, 'cluster-backup.jsonc');
    const parsed = parseConfig(text, file, { systems, defaultBackupFolder: backupFolder });
    const [config] = parsed.clusters;
    const system = systemById('upsun');
    if (config === undefined || system === undefined) {
      throw new Error(JSON.stringify(parsed.problems));
    }
    return resolveCluster(config, system, () => Promise.resolve(token));
  }

  context(signal = new AbortController().signal): RecordingContext {
    const updates: ProgressUpdate[] = [];
    const lines: string[] = [];
    const said = this.#output;
    const log = (line: string) => {
      lines.push(line);
      said.push(line);
    };
    return {
      signal,
      updates,
      lines,
      progress: (update) => {
        updates.push(update);
        said.push(update.phase);
      },
      log: { debug: log, info: log, warn: log, error: log },
      clock: { now: () => new Date() },
    };
  }

  /** Expects one of our errors and returns it. */
  async refused(promise: Promise<unknown>, code: string): Promise<ClusterBackupError> {
    const error: unknown = await promise.then(
      () => assert.fail(`it went well, and ${code} was expected`),
      (reason: unknown) => reason,
    );
    assert.ok(isClusterBackupError(error), String(error));
    this.#output.push(error.message, error.next);
    assert.equal(error.code, code, error.message);
    assert.ok(error.message.endsWith('.') && error.next.endsWith('.'), error.message);
    return error;
  }

  async list(of?: ResolvedCluster): Promise<HostedBackup[]> {
    const cluster = of ?? (await this.cluster());
    return (await this.operations.listHosted({ cluster }, this.context())).backups;
  }

  /** Returns the requests whose line matches. */
  sent(line: RegExp): { line: string; body: unknown }[] {
    return this.mockServer.requests
      .filter((request) => line.test(request.line))
      .map(({ line: asked, body }) => ({
        line: asked,
        body: body === '' ? undefined : (JSON.parse(body) as unknown),
      }));
  }

  /** Checks the invariants at the end of each test. */
  async finish(): Promise<void> {
    const { mockServer } = this;
    mockServer.hold(false);
    mockServer.faults.clear();
    await mockServer.stop();
    const journal = await filesOf(join(this.folder, 'activities'));
    await rm(this.folder, { recursive: true, force: true });
    assert.deepEqual(mockServer.violations, []);
    const bearers = mockServer.requests.flatMap(
      ({ headers }) => /^Bearer (.+)$/.exec(String(headers['authorization'] ?? ''))?.slice(1) ?? [],
    );
    const all = [...this.#output, ...journal].join('\n');
    for (const secret of new Set([mockServer.apiToken, ...bearers])) {
      assert.ok(!all.includes(secret), 'a secret was told');
    }
    // The API token may be sent only to the token endpoint.
    for (const { line, headers, body } of mockServer.requests) {
      if (line.startsWith('POST /oauth2/token')) continue;
      const shown = `${line} ${body} ${JSON.stringify(headers)}`;
      assert.ok(!shown.includes(mockServer.apiToken), `the API token went to ${line}`);
    }
  }
}

async function filesOf(folder: string): Promise<string[]> {
  const files = await readdir(folder, { recursive: true, withFileTypes: true }).catch(() => []);
  return Promise.all(
    files
      .filter((file) => file.isFile())
      .map((file) => readFile(join(file.parentPath, file.name), 'utf8')),
  );
}
