import { posix } from 'node:path';
import { messageOf, throwIfCancelled } from '../../../../core/errors';
import { TemporaryServer } from '../../../../databases/load/temporaryServer';
import { isLog } from '../../../../databases/record';
import type { DatabaseDump, SwarmManifest } from '../../archive/layout';
import type { ContentSink } from '../../archive/walkArchive';
import { withEngineImage } from '../../changes/images/withEngineImage';
import { savedFolderOf } from '../../changes/savedFolder';
import type { NodeEngine } from '../../cluster/engines';
import {
  type DatabaseImage,
  ensureDatabaseImage,
  findDatabaseImage,
  withDatabaseContainer,
} from '../../data/databases/databaseContainer';
import { textAt } from '../../../shared/jsonValues';
import type { RunState } from '../apply/runState';
import { TargetFolders } from '../folders/targetFolders';
import { loadSink, type LoadTarget } from './loadSink';
import { ownersOf, serverIn } from './serverOnTarget';
import { hasKeptFiles } from './keptFiles';

type StoredImage = NonNullable<SwarmManifest['images']>[number];

/** The part of a restore that loads dumps into the volumes and folders that it has written. */
export class DatabaseRun {
  /** The last load. That of a log may still be ending while the next place is written. */
  private ending: Promise<unknown> = Promise.resolve();

  constructor(private readonly run: RunState) {}

  /** Runs before any change, so that a failed pull changes nothing. */
  async pullImages(): Promise<void> {
    const { source, context } = this.run;
    for (const dump of this.dumps()) {
      const { image, container } = this.serverOf(dump);
      const isStored = source.manifest.images?.some((one) => isStoredAs(image, one));
      if (!container && !isStored) await ensureDatabaseImage(this.on(dump).engine, image, context);
    }
  }

  /** A load follows the files of its place, which a wrong mount must not cost. The plan has checked containers. */
  async checkMounts(): Promise<void> {
    const { active, helpers, context } = this.run;
    for (const dump of this.dumps()) {
      const { database } = dump;
      const { image, Env, target, isKeptService } = this.serverOf(dump);
      const isReplaced = active.some(
        ({ id, action }) => id === database.place && action === 'update',
      );
      if (isLog(database) || !isKeptService || !isReplaced) continue;
      const { engine } = this.on(dump);
      const id = await findDatabaseImage(engine, image, context.signal);
      // Only the backup's own image can still be missing.
      if (id === undefined) continue;
      const host = { engine, helpers: await helpers.on(engine), image: id };
      const mounts = [{ temporary: 'tmpfs', target } as const];
      await withDatabaseContainer(host, { mounts, Env }, context.signal, (container) =>
        TemporaryServer.checkMount(container, database, target, context.signal),
      );
    }
  }

  /** Lists the engines that need an image of the backup for a load. */
  async enginesLacking(stored: StoredImage): Promise<NodeEngine[]> {
    const lacking: NodeEngine[] = [];
    for (const dump of this.dumps()) {
      const { image } = this.serverOf(dump);
      const on = this.on(dump);
      if (!isStoredAs(image, stored)) continue;
      if (!(await findDatabaseImage(on.engine, image, this.run.context.signal))) lacking.push(on);
    }
    return lacking;
  }

  /** The dumps follow all volumes and folders. */
  async openSink(folder: string): Promise<ContentSink | undefined> {
    const { source, request, results, loaded, context } = this.run;
    const dump = this.dumps().find((one) => one.folder === folder);
    if (dump === undefined) return undefined;
    await this.ending;
    if (!results.isDone(dump.database.place)) return undefined;
    const { place } = dump.database;
    const from = { source, choices: request.choices, context };
    const sink = loadSink(
      dump,
      () => this.targetOf(dump),
      from,
      (outcome) => {
        throwIfCancelled(context.signal);
        if (Array.isArray(outcome)) {
          loaded.add(dump.id);
          if (!isLog(dump.database)) results.appendMessage(place, `Loaded ${dump.id}.`);
          for (const problem of outcome) results.addProblem(place, problem);
        } else this.run.fail(place, outcome);
      },
    );
    // The next folder may lie in this one.
    if (!isLog(dump.database) || savedFolderOf(this.run.definition(place), source)) return sink;
    return {
      ...sink,
      end: (summary) => void (this.ending = Promise.allSettled([sink.end(summary)])),
    };
  }

  /** A place without its database is not restored. */
  async failUnloaded(): Promise<void> {
    await this.ending;
    const { results, writes } = this.run;
    for (const place of writes.keys()) {
      const [dump] = results.isDone(place) ? this.run.unloadedIn(place) : [];
      if (dump !== undefined) results.failed(place, `${dump.id} was not loaded.`);
    }
  }

  private dumps(): DatabaseDump[] {
    return this.run.active.flatMap(({ id }) => this.run.unloadedIn(id));
  }

  private on({ database }: DatabaseDump): NodeEngine {
    return this.run.engineOf(this.run.definition(database.place));
  }

  /** The server that will run on the place: the restored one, or else the existing one. */
  private serverOf(dump: DatabaseDump) {
    const { saved, live } = ownersOf(dump, this.run.planning);
    const isRestored = this.run.active.some(({ id }) => id === saved?.id);
    const owner = isRestored ? saved : (live ?? saved);
    const found = owner && serverIn(owner, dump, this.run.planning);
    const isAsSaved = found === undefined || (owner === saved && owner?.kind === 'service');
    return {
      image: isAsSaved ? dump.database.image : found.image,
      Env: found?.Env ?? [],
      // The user has not agreed to the mounts of a server that is neither restored nor exists.
      mounts: isRestored || live ? (found?.mounts ?? []) : [],
      // A log belongs to the restored files, wherever the server looks for them now.
      target:
        (isLog(dump.database) ? undefined : found?.mount?.target) ?? dump.database.mount.target,
      isKeptService: !isRestored && live?.kind === 'service',
      container: isRestored && saved?.kind === 'container' ? saved : undefined,
    };
  }

  private async targetOf(dump: DatabaseDump): Promise<LoadTarget> {
    const { source, request, helpers, context } = this.run;
    const { engine } = this.on(dump);
    const { image, container, Env, mounts, target } = this.serverOf(dump);
    const input = { source, choices: request.choices };
    const restored = container && (await withEngineImage(container, engine, input, context));
    const name = textAt(restored?.value, 'Config', 'Image');
    const host = {
      engine,
      helpers: await helpers.on(engine),
      image: name ?? (await ensureDatabaseImage(engine, image, context)),
    };
    return { host, Env, mounts, mount: { ...(await this.storeOf(dump)), target } };
  }

  private async storeOf({ database }: DatabaseDump) {
    const { swarm, source, request, live, liveSecrets, helpers, active, context } = this.run;
    const { place, mount } = database;
    if (savedFolderOf(this.run.definition(place), source) === undefined) {
      const change = active.find(({ id }) => id === place);
      return { volume: change?.target ?? change?.name ?? '', subpath: mount.path };
    }
    const input = { source, choices: request.choices };
    const from = { swarm, helpers, signal: context.signal };
    const found = await new TargetFolders(input, live, from, liveSecrets).find(place);
    const folder = posix.join(found.realPath, mount.path);
    // No safety backup has what the load would delete there.
    if (hasKeptFiles(database, found.isKept))
      throw new Error(
        `Files in ${folder} are excluded. Remove the pattern from "folders.exclude".`,
      );
    const real = await found.machine.paths.realPath(folder).catch(messageOf);
    if (real !== folder) throw new Error(`${folder} is a link, so nothing is loaded into it.`);
    return { folder };
  }
}

export function isStoredAs(image: DatabaseImage, stored: StoredImage): boolean {
  return stored.id === undefined ? stored.name === image.name : stored.id === image.id;
}
