import assert from 'node:assert/strict';
import { hasCode } from '../../../../../src/core/errors';
import type { ChangeResult, RestoreChoices } from '../../../../../src/core/model/model';
import type { PlannedChange } from '../../../../../src/core/model/plan';
import type { ItemisedPlan, Place, PlaceAccess, Replacement } from '../../../../../src/core/ports';
import {
  conflictPolicyOf,
  isActiveChange,
  isChosen,
} from '../../../../../src/core/model/restoreChoices';
import { unseenPlaces, type PlaceUser } from '../../../../../src/core/model/restoreRecord';
import { PLACES, type Files } from '../../../../support/sequences/files';
import { bytesOf, filesOf, type Call, type MemoryCluster } from './memoryCluster';

export const APPLICATION: PlaceUser = {
  id: 'service/app',
  name: 'service app',
  places: PLACES.map((name) => `volume/${name}`),
  state: {},
};

export interface Content {
  places: string[];
  files: Files;
  hasApplication: boolean;
}

/** What a cluster type adds to the core to restore one backup. It treats a share as Kubernetes does a retained volume. */
export class MemoryAdapter {
  constructor(
    private readonly cluster: MemoryCluster,
    private readonly content: Content,
    private readonly choices: RestoreChoices,
    private readonly hasShares: boolean,
    private readonly call: Call,
  ) {}

  plan(): ItemisedPlan {
    const { choices } = this;
    const { application, records } = this.cluster;
    const changeOf = (kind: string, name: string, action: PlannedChange['action']) => {
      const id = `${kind}/${name}`;
      const chosen = isChosen(choices, { id, kind, name });
      return { id, kind, name, action, chosen, destructive: action === 'update' };
    };
    const changes = this.content.places.map((name) => {
      const isReplaced = this.replaces(name) && !this.cluster.missing.has(name);
      if (!this.hasFiles(name) || (this.isUnseen(name) && !isReplaced))
        return changeOf('volume', name, 'create');
      return changeOf('volume', name, isReplaced ? 'update' : 'conflict');
    });
    const places = changes.filter(isActiveChange).map((change) => this.placeOf(change));
    if (this.content.hasApplication)
      changes.push(changeOf('service', 'app', application ? 'leave' : 'create'));
    const users = application && places.length > 0 ? [APPLICATION] : [];
    return { items: [], changes, data: { places, users, records: [...records.values()] } };
  }

  async apply(
    changes: readonly PlannedChange[],
    replacement: Replacement,
    signal: AbortSignal,
  ): Promise<ChangeResult[]> {
    const { cluster, call } = this;
    const active = changes.filter(isActiveChange);
    const volumes = active.filter(({ kind }) => kind === 'volume');
    const unseen = volumes.filter(({ name }) => this.isUnseen(name));
    for (const { id, name } of volumes.filter(({ name }) => cluster.missing.has(name))) {
      await replacement.begin(id, this.accessOf(name));
      await call('createVolume', () => cluster.missing.delete(name));
    }
    const results: ChangeResult[] = [];
    for (const change of volumes) {
      const { id, name } = change;
      const write = await replacement.begin(id, this.accessOf(name)).catch((error: unknown) => {
        if (!hasCode(error, 'core.placeHasFiles') || !unseen.includes(change)) throw error;
      });
      if (write) {
        await this.write(name, signal);
        await write.complete();
        results.push({ id, result: 'done' });
      } else if (this.replaces(name)) results.push({ id, result: 'failed', needsNewPlan: true });
      else results.push({ id, result: 'left' });
    }
    await replacement.settle();
    const hasFailed = results.some(({ result }) => result === 'failed');
    if (hasFailed || !active.some(({ id }) => id === APPLICATION.id)) return results;
    assert.ok(replacement.waitsFor(APPLICATION).length === 0, 'The application waits.');
    await call('create', () => cluster.start());
    await replacement.forget(APPLICATION.id);
    return results;
  }

  private accessOf(place: string): PlaceAccess {
    const { cluster, call } = this;
    const look = () => {
      if (cluster.missing.has(place)) return 'missing';
      return this.hasFiles(place) ? 'hasData' : 'empty';
    };
    return {
      look: () => call('look', look),
      runningUsers: () =>
        call('runningUsers', () => (cluster.application?.isRunning ? ['app'] : [])),
    };
  }

  private isUnseen(place: string): boolean {
    const { missing, records } = this.cluster;
    if (!this.hasShares) return false;
    return missing.has(place) || unseenPlaces([...records.values()]).has(`volume/${place}`);
  }

  private replaces(place: string): boolean {
    return conflictPolicyOf(this.choices, `volume/${place}`) === 'replace';
  }

  private async write(place: string, signal: AbortSignal): Promise<void> {
    const { cluster, call } = this;
    const others = PLACES.filter((one) => one !== place);
    await call('delete', () => (cluster.files = filesOf(cluster.files, ...others)));
    for (const [path, size] of Object.entries(filesOf(this.content.files, place))) {
      signal.throwIfAborted();
      await call('write', () => {
        if (bytesOf(cluster.files) + size > cluster.capacity) throw new Error('No space left.');
        cluster.files[path] = size;
      });
    }
  }

  private placeOf({ id, name, action }: PlannedChange): Place {
    const { files, capacity } = this.cluster;
    const growth = bytesOf(filesOf(this.content.files, name)) - bytesOf(filesOf(files, name));
    const isReplaced = action === 'update';
    return {
      id,
      change: id,
      isReplaced,
      isUnseen: this.isUnseen(name),
      savedAs: isReplaced ? id : undefined,
      applications: [APPLICATION.id],
      space: { disk: 'disk', free: capacity - bytesOf(files), growth },
    };
  }

  private hasFiles(place: string): boolean {
    return Object.keys(this.cluster.files).some((path) => path.startsWith(place));
  }
}
