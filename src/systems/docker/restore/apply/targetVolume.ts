import { randomUUID } from 'node:crypto';
import { coreErrors, hasCode } from '../../../../core/errors';
import { stopsOf } from '../../../../core/model/changeGuards';
import type { PlannedChange } from '../../../../core/model/plan';
import type { PlaceAccess } from '../../../../core/ports';
import { objectAt } from '../../../shared/jsonValues';
import { excludedIn, RESTORED_LABEL, type Definition } from '../../archive/layout';
import { isRefilled } from '../../changes/decideVolume';
import { BLOCKER_CODES } from '../../changes/model';
import { type NodeEngine, engineId } from '../../cluster/engines';
import { callEngine } from '../../engine/callEngine';
import { isFound } from '../../engine/errors';
import { removeEngineObject, removeHelpersAt } from '../../helperContainers/helperContainers';
import { buildCreateRequest, NO_IDS } from '../../objects/createRequest';
import { externalStorageOf } from '../../objects/volumeStorage';
import { waitUntilUnused } from '../../swarm/restore/holdServices';
import { lookAtRoot, type Root, volumeRoot } from '../contents/root';
import { readVolumeIdentity, VolumeRecords } from '../volumes/volumeState';
import type { ContainerRun } from './containerRun';
import type { RunState } from './runState';
import { isFinished } from '../../objects/serviceMode';

/** The time that an engine gets to create a volume. */
const CREATE_TIMEOUT_MS = 60_000;

/** Whether the existing volume is kept, because only its content differs. */
export function keepsVolume({ action, code, differences = [] }: PlannedChange): boolean {
  return action === 'update' && code === undefined && isRefilled(differences);
}

/** The volume of a change, as an object of the engine. */
export class TargetVolume {
  readonly on: NodeEngine;
  readonly name: string;
  /** This run has created it for a content, and so may delete it again. */
  isCreated = false;
  private readonly definition: Definition;

  constructor(
    private readonly run: RunState,
    private readonly change: PlannedChange,
    private readonly containers: ContainerRun,
  ) {
    this.definition = run.definition(change.id);
    this.on = run.engineOf(this.definition);
    this.name = change.target ?? change.name;
  }

  /** As `excludedIn`. */
  get excluded(): readonly string[] | undefined {
    const { manifest, contents } = this.run.source;
    return excludedIn(manifest, contents.get(this.change.id)?.folder);
  }

  get root(): Root {
    return volumeRoot(this.on, this.name, this.excluded);
  }

  /** As `PlaceAccess.look`. */
  async look(): ReturnType<PlaceAccess['look']> {
    const { run, on } = this;
    if (!(await this.exists())) return 'missing';
    return lookAtRoot(this.root, await run.helpers.on(on.engine), run.context.signal);
  }

  /** Deletes an existing volume first, if the plan says so. @returns false if the plan keeps that volume */
  async create(): Promise<boolean> {
    const { run, change, on, name } = this;
    if (change.action === 'update' && change.code === BLOCKER_CODES.volumeInUse) {
      if (await this.exists()) return false;
      this.markUntouched();
      throw this.changedError();
    }
    if (!keepsVolume(change) && (await this.exists())) await this.removeExisting();
    await new VolumeRecords(run.swarm.state).forget(engineId(on), name);
    if (keepsVolume(change)) return false;
    const { body } = buildCreateRequest(this.definition, run.source.names, NO_IDS, { name });
    const identity = randomUUID();
    const Labels = { ...objectAt(body, 'Labels'), [RESTORED_LABEL]: identity };
    run.context.signal.throwIfAborted();
    await callEngine(on.engine, (docker) => docker.createVolume({ ...body, Labels }), {
      purpose: `create the volume ${name}`,
      // Not cancellable, because it would then be unknown whether the volume was created.
      signal: AbortSignal.timeout(CREATE_TIMEOUT_MS),
    });
    // The engine gives the same response if someone else has created a volume with this name meanwhile.
    if ((await this.readIdentity()) !== identity) throw this.changedError();
    return true;
  }

  /** As `create`. @throws if the new volume has files */
  async createForContent(): Promise<void> {
    if (!(await this.create())) return;
    // A share can be looked at only through a volume. That volume stays, so the next plan shows the files as a conflict.
    if (externalStorageOf(this.definition)) await this.beginWritingShare();
    this.isCreated = true;
  }

  private async beginWritingShare(): Promise<void> {
    const { run, change } = this;
    const found = await this.look();
    await run
      .beginWriting(change, () => Promise.resolve(found))
      .catch((error: unknown) => {
        if (found !== 'hasData' || !hasCode(error, 'core.placeHasFiles')) throw error;
      });
    if (found !== 'hasData') return;
    if (change.action === 'create') this.markUntouched();
    throw coreErrors.placeHasFiles({
      message: `The volume ${this.name} was created, and its storage has files, which were kept. To replace them, restore again with "replace".`,
    });
  }

  /** Deletes an incomplete volume, so that the next run starts over. */
  async removeIfCreated(): Promise<void> {
    const { run, change, on, name } = this;
    if (!this.isCreated) return;
    try {
      await this.release();
      await removeHelpersAt(on.engine, name, AbortSignal.timeout(CREATE_TIMEOUT_MS));
      await removeEngineObject(on.engine, 'volume', name);
      if (change.action === 'create' && !externalStorageOf(this.definition)) this.markUntouched();
    } catch (error) {
      run.context.log.warn(
        `The volume ${name} is incomplete and could not be removed: ${String(error)}`,
      );
    }
  }

  readIdentity(): Promise<string> {
    return readVolumeIdentity(this.on.engine, this.name, AbortSignal.timeout(CREATE_TIMEOUT_MS));
  }

  /** Removes the running helper that has mounted the volume. */
  release(): Promise<void> {
    return this.run.swarm.preparation.release(this.on.engine.where, this.name);
  }

  private async removeExisting(): Promise<void> {
    const { run, change, on, name } = this;
    const { signal } = run.context;
    if (change.action === 'create') throw this.changedError();
    await this.release();
    await this.containers.removeUsersOf(change);
    // A finished service is not stopped, but its ended containers have the volume too.
    if (stopsOf(change).stops !== undefined || run.live.target.definitions.some(isFinished))
      await waitUntilUnused(on, name, { seconds: run.swarm.connection.timeouts.drain, signal });
    await removeHelpersAt(on.engine, name, signal);
    await removeEngineObject(on.engine, 'volume', name);
  }

  private exists(): Promise<boolean> {
    const { run, on, name } = this;
    const request = { purpose: 'look for a volume', signal: run.context.signal };
    return isFound(callEngine(on.engine, (docker) => docker.getVolume(name).inspect(), request));
  }

  /** Notes that a failed restore has changed no file. */
  markUntouched(): void {
    this.run.writes.get(this.change.id)?.revert();
    this.run.writes.delete(this.change.id);
  }

  private changedError(): Error {
    const found = this.change.action === 'create' ? 'was created' : 'was removed';
    return coreErrors.planChanged({
      message: `The volume ${this.change.name} ${found} after the plan was made.`,
    });
  }
}
