import assert from 'node:assert/strict';
import { backupsOf } from '../../../../../src/core/backups/backup';
import { markedPlaces } from '../../../../../src/core/model/restoreRecord';
import type { FoundInventory } from '../../../../../src/core/model/inventory';
import type { Manifest, RestoreChoices } from '../../../../../src/core/model/model';
import type { RestorePlan } from '../../../../../src/core/model/plan';
import { destructiveChanges } from '../../../../../src/core/model/restoreChoices';
import { finishInterrupted } from '../../../../../src/core/operations/interruptedRuns';
import { isPossible } from '../../../../../src/core/operations/planGuards';
import {
  beginPrune,
  isStoppedByGuard,
  pruneStoppedError,
} from '../../../../../src/core/operations/prune/prune';
import { recordRun } from '../../../../../src/core/operations/prune/runTimes';
import {
  listMarked,
  resumeRestores,
} from '../../../../../src/core/operations/replace/resumeRestores';
import { prepareItemisedRestore } from '../../../../../src/core/operations/restore/itemisedRestore';
import type { StoredSource } from '../../../../../src/core/operations/storedSource';
import type {
  DataSite,
  ItemisedAdapter,
  RunContext,
  Standstill,
} from '../../../../../src/core/ports';
import { withAcknowledgement } from '../../../../../src/core/protection/acknowledge';
import { newestInventoried } from '../../../../../src/core/protection/lastGood';
import { nextInventory } from '../../../../../src/core/protection/nextInventory';
import { verdictOf } from '../../../../../src/core/verdict/verdict';
import { stepsFor, wayOutSteps } from '../../../../../src/cli/doctor/steps';
import { endUnfinishedRestore } from '../../../../../src/flows/restore/endUnfinishedRestore';
import { PLACES } from '../../../../support/sequences/files';
import type { Command, Setting } from '../../../../support/sequences/world';
import { backup, cluster as clusterConfig } from '../../../cli/mocks';
import { MemoryAdapter } from './memoryAdapter';
import { bytesOf, filesOf, type Call, type MemoryCluster } from './memoryCluster';
import type { MemoryFolder } from './memoryFolder';

type Dependencies = Parameters<typeof prepareItemisedRestore>[1];

const WAYS = { resume: undefined, finish: 'finish', goBack: 'back' } as const;

let lastBackupId = 1e9;

/** One run of the product: the real core, without locks and the formats of files. */
export class MemoryProcess {
  /** The places that its plans have shown as replaced. */
  readonly shown: string[] = [];
  private readonly site: DataSite;
  private readonly deps: Dependencies;

  constructor(
    private readonly cluster: MemoryCluster,
    private readonly folder: MemoryFolder,
    private readonly setting: Setting,
    private readonly call: Call,
    private readonly context: RunContext,
  ) {
    this.site = cluster.site(call);
    const backupFolder = folder.port(call, cluster.host);
    this.deps = { name: 'prod', adapter: { site: this.site }, backupFolder } as Dependencies;
  }

  async run(command: Command): Promise<void> {
    const { deps, site, context } = this;
    if (command.kind === 'prune') return this.prune();
    if (command.kind === 'acknowledge') return this.acknowledge(command.advised ?? []);
    await finishInterrupted(deps, context);
    if (command.kind === 'backup') return void (await this.backUp());
    if (command.kind === 'restore') {
      const only = this.selectorsOf(command.backup, command.advised);
      const conflict = command.replaces ? 'replace' : 'skip';
      return this.restore(command.backup, { conflict, ...(only.length > 0 && { only }) });
    }
    await endUnfinishedRestore(
      {
        unfinished: () => listMarked(deps, context),
        cleanUp: async () => void (await resumeRestores(deps, site, context)),
        restore: (way) => this.restore(way.backup, way.choices),
      },
      { confirmKeeping: () => assert.fail('No sequence keeps the files.'), warn: () => undefined },
      { way: WAYS[command.kind] },
    );
  }

  /** As `repair` collects them, from the records and the verdict. */
  async advice(): Promise<string[][]> {
    const { policy } = this.setting;
    const unfinished = await listMarked(this.deps, this.context);
    const list = { backups: backupsOf(this.folder.newestFirst), vanished: [], unknown: [] };
    const { reasons } = verdictOf(
      list,
      { name: 'prod', key: '', policy },
      this.context.clock.now(),
    );
    const fixes = reasons.flatMap((reason) => reason.fixes);
    return [
      ...(unfinished.length > 0 ? wayOutSteps('prod', unfinished) : []),
      ...stepsFor(clusterConfig(), fixes),
    ].map(({ args }) => args);
  }

  private selectorsOf(id: string, advised: readonly string[] = []) {
    const { stored = {} } = this.folder.get(id).manifest.inventory ?? {};
    return advised
      .filter((_, at) => advised[at - 1] === '--only')
      .map((path) => {
        assert.ok(path in stored, `The backup does not contain ${path}.`);
        return { kind: 'volume', name: path.slice(-1) };
      });
  }

  private acknowledge(advised: readonly string[]): void {
    const newest = newestInventoried(backupsOf(this.folder.newestFirst));
    assert.ok(newest);
    const places = (newest.inventory.lost ?? []).filter(({ id }) => advised.includes(id));
    const how = advised.includes('--always') ? 'always' : 'once';
    const { manifest } = this.folder.get(newest.id);
    manifest.inventory = withAcknowledgement(newest.inventory, { places, how });
  }

  private async restore(id: string, choices: RestoreChoices): Promise<void> {
    const stored = this.folder.get(id);
    const { hasShares } = this.setting;
    const memory = new MemoryAdapter(this.cluster, stored, choices, hasShares, this.call);
    const planned = memory.plan();
    this.shown.push(...destructiveChanges(planned.changes).map(({ name }) => name));
    const adapter: ItemisedAdapter = {
      ...this.deps.adapter,
      openRestore: () => ({
        plan: () =>
          Promise.resolve({
            ...planned,
            apply: ({ replacement }, { signal }) => {
              assert.ok(replacement);
              return memory.apply(planned.changes, replacement, signal);
            },
          }),
      }),
    };
    const source: Partial<StoredSource> = { name: id, backup: stored };
    const plan = {
      cluster: 'prod',
      source: id,
      content: { leftOut: stored.manifest as RestorePlan['content']['leftOut'] },
      choices,
      items: planned.items,
      changes: planned.changes,
      possible: isPossible(planned),
    } as RestorePlan;
    const open = () => Promise.reject(new Error('The backup is not read.'));
    const prepared = await prepareItemisedRestore(
      source as StoredSource,
      { ...this.deps, adapter },
      { plan },
      this.context,
      open,
    );
    await prepared.run({
      makeSafetyBackup: async (standstill) => ({ id: await this.backUp(standstill), hint: '' }),
      noteMarkedData: () => Promise.resolve(),
    });
  }

  private async backUp(standstill?: Standstill): Promise<string> {
    const { cluster, folder, context } = this;
    const places = PLACES.filter(
      (name) => standstill?.places.includes(`volume/${name}`) ?? !cluster.missing.has(name),
    );
    const halfRestored = [...markedPlaces(await this.site.records.list(context.signal))];
    await standstill?.begin();
    context.signal.throwIfAborted();
    const id = String(++lastBackupId);
    const created = context.clock.now().toISOString();
    const manifest: Partial<Manifest> = {
      id,
      created,
      finished: created,
      ...(standstill
        ? { origin: { kind: 'safety' }, scope: { parts: ['volumes'] } }
        : { inventory: this.inventoryOf(places, halfRestored, created) }),
      ...(halfRestored.length > 0 && { halfRestored }),
    };
    const hasApplication = standstill === undefined && cluster.application !== undefined;
    const content = { places, hasApplication, files: filesOf(cluster.files, ...places) };
    await this.call('backups.create', () =>
      folder.backups.set(id, { ...backup(manifest), ...content }),
    );
    const { backupFolder } = this.deps;
    await recordRun({ backupFolder, cluster: 'prod' }, { backupId: id }, context);
    return id;
  }

  private inventoryOf(places: readonly string[], marked: readonly string[], created: string) {
    const { host, storage } = this.cluster;
    const stored: FoundInventory['stored'] = {};
    for (const place of places) {
      const files = filesOf(this.cluster.files, place);
      const amount = { files: Object.keys(files).length, bytes: bytesOf(files) };
      stored[`volume/${host}/${place}`] = { ...amount, instance: String(storage) };
    }
    const found = { stored, nodes: [{ name: host, id: 'engine' }], isExcluded: () => false };
    const earlier = this.folder.newestFirst.map(({ manifest }) => manifest);
    const halfRestored = marked.map((id) => id.replace('/', `/${host}/`));
    return nextInventory(found, earlier, { created, halfRestored, moves: this.folder.moves });
  }

  private async prune(): Promise<void> {
    const { backupFolder } = this.deps;
    const deps = { backupFolder, cluster: 'prod', policy: this.setting.policy };
    const plan = await beginPrune(deps, this.context);
    if (plan.stopped && isStoppedByGuard(plan)) throw pruneStoppedError(plan.stopped);
    for (const { id, keep } of plan.items) if (!keep) this.folder.backups.delete(id);
  }
}
