// A clone is restored from a backup that seems to be of the clone. So no later step can reach the original.
import { coreErrors } from '../../../../core/errors';
import type { ItemSelector, RestoreChoices } from '../../../../core/model/model';
import type { PlannedChange } from '../../../../core/model/plan';
import { selectorOf, selectorOfId, selectorPath } from '../../../../core/model/restoreChoices';
import type { SnapshotReport } from '../../../../core/ports';
import { defined } from '../../../../core/util/defined';
import { isWithin } from '../../../../core/util/posixPaths';
import type { SwarmHead } from '../../archive/headReader';
import {
  definitionId,
  dumpId,
  sharesOf,
  streamsOf,
  type Definition,
  type StoredDump,
  type SwarmManifest,
} from '../../archive/layout';
import { answeredYes } from '../../changes/model';
import type { SavedBackup } from '../../data/incremental/restore/walkBackup';
import { requestedClone, type CloneNames } from './cloneNames';
import { cloneObject, stackObjectsOf } from './cloneObjects';

/** A stack of a backup under another name. */
export class StackClone {
  readonly originals: readonly Definition[];
  readonly shared: readonly Definition[];
  /** The backup with only the clone, what it shares, and the swarm's nodes and settings. */
  readonly backup: SavedBackup;
  /** The IDs in the clone, by those of the objects and dumps in the backup. */
  readonly #ids = new Map<string, string>();

  /** Returns undefined if no stack of the backup is renamed. @throws `core.unsupported` */
  static of(backup: SavedBackup, choices: RestoreChoices): StackClone | undefined {
    const names = requestedClone(choices, backup.head.definitions);
    return names && new StackClone(names, backup, choices);
  }

  private constructor(
    readonly names: CloneNames,
    readonly saved: SavedBackup,
    choices: RestoreChoices,
  ) {
    const { head, report } = saved;
    const { originals, shared } = stackObjectsOf(head, names);
    // The clone has one volume in place of a share, which each node has a definition of.
    const repeated = sharesOf({ volumes: head.manifest.volumes }).flatMap(
      ({ otherIds }) => otherIds,
    );
    this.originals = originals.filter(({ id }) => !repeated.includes(id));
    this.shared = shared.map(({ stack: _, ...object }) => object);
    const cloning = { names, originals, keepsPorts: answeredYes(choices, 'pinPorts') };
    const clones = this.originals.map((original) => {
      const clone = cloneObject(original, cloning);
      this.#ids.set(original.id, clone.id);
      return clone;
    });
    this.#assertSeparate(clones, choices);
    const ofSwarm = head.definitions.filter(({ kind }) => kind === 'swarm' || kind === 'node');
    const clonedHead: SwarmHead = {
      ...head,
      manifest: this.#manifest(head.manifest),
      definitions: [...ofSwarm, ...this.shared, ...clones],
      secrets: new Map(Object.entries(this.#byClonedId(Object.fromEntries(head.secrets)))),
    };
    this.backup = { ...saved, head: clonedHead, report: this.#report(report) };
  }

  /** Returns the choices in which a path of the original means the clone. Without a selection, that is the whole stack. */
  choices(given: RestoreChoices): RestoreChoices {
    const { to } = this.names;
    const stack: ItemSelector = { kind: 'stack', name: to };
    const only = given.only?.map((selector) => this.#selector(selector)) ?? [stack];
    const selected = new Set(only.map(selectorPath));
    const needed = selected.has(selectorPath(stack)) ? this.shared : [];
    const answers = Object.entries(given.answers ?? {}).map(([key, value]) => [
      key.replace(/(?<=:)dump\/.*/, (id) => this.#path(id)),
      key.includes(':') ? value : value.replace(/[^,]+/g, (name) => this.#serviceOrPath(name)),
    ]);
    return {
      ...given,
      only: [...only, ...needed.filter(({ id }) => !selected.has(id)).map(selectorOf)],
      conflicts: {
        ...this.withClonedKeys(given.conflicts ?? {}),
        ...Object.fromEntries(this.shared.map(({ id }) => [id, 'skip'])),
      },
      rename: this.withClonedKeys(given.rename ?? {}),
      ...defined({
        except: given.except?.map((path) => this.#path(path)),
        answers: given.answers && (Object.fromEntries(answers) as Record<string, string>),
      }),
    };
  }

  withClonedKeys<T>(byPath: Readonly<Record<string, T>>): Record<string, T> {
    return Object.fromEntries(
      Object.entries(byPath).map(([path, value]) => [this.#path(path), value]),
    );
  }

  /** Adds `cloneOf` to the changes of the clone. */
  withOrigins(changes: readonly PlannedChange[]): PlannedChange[] {
    const savedIds = new Map([...this.#ids].map(([savedId, id]) => [id, savedId]));
    return changes.map((change) => {
      const id = savedIds.get(change.id);
      if (id === undefined) return change;
      const name = this.originals.find((original) => original.id === id)?.name ?? change.name;
      return { ...change, cloneOf: { id, name, group: this.names.from } };
    });
  }

  #assertSeparate(clones: readonly Definition[], { rename = {} }: RestoreChoices): void {
    const { from, to } = this.names;
    const taken = [...this.originals, ...this.shared].find(({ kind, name }) =>
      clones.some(
        (clone) =>
          clone.kind === kind &&
          kind !== 'folder' &&
          [clone.name, this.withClonedKeys(rename)[clone.id]].includes(name),
      ),
    );
    if (taken === undefined) return;
    throw coreErrors.unsupported({
      message: `The clone ${to} would have the ${taken.kind} ${taken.name}, which ${from} uses.`,
      next: 'Choose another name.',
    });
  }

  #path(path: string): string {
    for (const [savedId, id] of this.#ids)
      if (isWithin(path, savedId)) return id + path.slice(savedId.length);
    return path;
  }

  #serviceOrPath(text: string): string {
    const id = this.#ids.get(definitionId('service', text));
    return id === undefined ? this.#path(text) : selectorOfId(id).name;
  }

  #selector({ kind, name }: ItemSelector): ItemSelector {
    const { from, to } = this.names;
    if (kind === 'stack') return { kind, name: name === from ? to : name };
    const isVolumeName =
      kind === 'volume' &&
      this.originals.some((object) => object.kind === kind && object.name === name);
    if (isVolumeName) return { kind, name: this.names.of(kind, name) };
    return selectorOfId(this.#path(`${kind}/${name}`));
  }

  /** Leaves out the entries of all that is not restored with the clone. */
  #byClonedId<T>(byId: Readonly<Record<string, T>>): Record<string, T> {
    return Object.fromEntries(
      Object.entries(byId).flatMap(([id, value]) =>
        this.#clonedIds([id]).map((clonedId) => [clonedId, value]),
      ),
    );
  }

  #clonedIds(ids: readonly string[]): string[] {
    return ids.flatMap(
      (id) => this.#ids.get(id) ?? (this.shared.some((object) => object.id === id) ? id : []),
    );
  }

  #manifest(manifest: SwarmManifest): SwarmManifest {
    const { names } = this;
    const serviceName = (name: string) => names.of('service', name);
    for (const { id, service, name, database } of [
      ...streamsOf(manifest),
      ...(manifest.servers ?? []),
    ])
      if (this.#ids.has(database?.place ?? definitionId('service', service)))
        this.#ids.set(id, dumpId(serviceName(service), name));
    const cloned = <T extends { id: string }>(entries: readonly T[] = []) =>
      entries.flatMap((entry) => this.#clonedIds([entry.id]).map((id) => ({ ...entry, id })));
    const dumps = <T extends StoredDump>(entries: readonly T[] | undefined) =>
      cloned(entries).map((dump) => ({
        ...dump,
        service: serviceName(dump.service),
        ...(dump.database && { database: this.#database(dump.database) }),
      }));
    const volumes = cloned(manifest.volumes).map(({ sharedWith: _, mountedBy, ...volume }) => ({
      ...volume,
      name: names.of('volume', volume.name),
      stack: names.to,
      services: volume.services.map(serviceName),
      ...(mountedBy && { mountedBy: { ...mountedBy, service: serviceName(mountedBy.service) } }),
    }));
    const left = manifest.left.flatMap((entry) => {
      const { kind, name, node } = entry;
      if (kind !== 'volume') return entry;
      const isCloned = this.#ids.has(definitionId(kind, name, node));
      return isCloned ? { ...entry, name: names.of(kind, name) } : [];
    });
    return {
      ...manifest,
      volumes,
      left,
      folders: cloned(manifest.folders),
      dumps: dumps(manifest.dumps),
      logs: dumps(manifest.logs),
      servers: dumps(manifest.servers),
      idleVolumes: this.#clonedIds(manifest.idleVolumes ?? []),
      only: manifest.only
        ?.filter(({ kind, name }) => kind !== 'stack' || name !== names.to)
        .map((selector) => this.#selector(selector)),
    };
  }

  #database(database: NonNullable<StoredDump['database']>) {
    const { place, linkedPlaces, links } = database;
    return {
      ...database,
      place: this.#path(place),
      ...defined({
        linkedPlaces: linkedPlaces?.map((id) => this.#path(id)),
        links: links?.map((link) => ({ ...link, place: this.#path(link.place) })),
      }),
    };
  }

  #report(report: SnapshotReport): SnapshotReport {
    const { facts, amounts = {}, tables = {}, databases = {} } = report;
    const { loads } = facts;
    const servers = Object.entries(this.#byClonedId(tables)).map(
      ([id, server]) => [id, { ...server, place: this.#path(server.place) }] as const,
    );
    return {
      ...report,
      facts: { ...facts, ...(Array.isArray(loads) && { loads: this.#clonedIds(loads) }) },
      amounts: this.#byClonedId(amounts),
      tables: Object.fromEntries(servers),
      databases: this.#byClonedId(databases),
    };
  }
}
