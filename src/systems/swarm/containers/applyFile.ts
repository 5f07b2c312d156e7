import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { pack } from 'tar-stream';
import { defined } from '../../../core/defined';
import type { PlannedChange } from '../../../core/plan';
import type { RunContext } from '../../../core/ports';
import { isChosen, isActive } from '../../../core/restoreChoices';
import { MOUNT, type RunHelpers } from '../../shared/docker/cluster/helperContainers';
import { textAt } from '../archive/jsonValues';
import type { Facts, PlanInput } from '../restore/model';
import { nodeOf } from '../restore/planner';
import type { LiveTarget } from '../restore/target';
import type { NodeWork } from './apply';
import { pathOn } from './decideFile';
import { isMountedFile, isPlainPath, type MountedFile } from './mountedFiles';
import { notRehearsed } from './rehearsed';
import { EngineStatusError, isStatus } from '../../shared/docker/engine/errors';
import { bindMounts } from './facts';

/** The time that an engine gets to write a small file. */
const WRITE = 60;
const MOST_BYTES = 1_000_000;

/** Compares the files that Compose projects mount with those on the target machines. */
export async function findFiles(
  input: Pick<PlanInput, 'source' | 'target' | 'choices'>,
  { engines }: LiveTarget,
  helpers: RunHelpers,
  { signal }: Pick<RunContext, 'signal'>,
): Promise<NonNullable<Facts['files']>> {
  const found = new Map<string, 'same' | 'differs' | 'missing'>();
  for (const definition of input.source.definitions) {
    const { id, kind, name, node = '', stack, value } = definition;
    const change = { id, kind, name, ...defined({ group: stack }) };
    if (!isMountedFile(definition) || !isChosen(input.choices, change)) continue;
    if (notRehearsed(definition, input.choices) !== undefined || !isPlainPath(`/${name}`)) continue;
    const on = engines.get(nodeOf(node, input)?.name ?? '');
    if (on === undefined) continue;
    const path = `/${name}`;
    const data = textAt(value, 'Spec', 'Data');
    const helper = await helpers.on(on.engine);
    let state: 'same' | 'differs' | 'missing';
    try {
      const now = await helper.smallFile(path, data === undefined ? 0 : MOST_BYTES, signal);
      state = now?.bytes.toString('base64') === (data ?? '') ? 'same' : 'differs';
    } catch (error) {
      if (!isMissingPath(error)) throw error;
      state = 'missing';
    }
    found.set(pathOn(on.node, path), state);
  }
  return found;
}

/** Writes a file to the path shown in the plan. */
export async function applyFile(
  { definition, on, context }: NodeWork,
  helpers: RunHelpers,
  payload: string | undefined,
): Promise<string> {
  const { Spec, File } = definition.value as MountedFile;
  const path = `/${definition.name}`;
  const helper = await helpers.on(on.engine);
  const folder = { folder: posix.dirname(path), writable: true };
  await helper.use(folder, context.signal, async (container) => {
    const tar = pack();
    const header = { mode: File.Mode, uid: File.UID, gid: File.GID };
    const bytes = Buffer.from(Spec.Data ?? payload ?? '', 'base64');
    tar.entry({ ...header, name: `${MOUNT}/${posix.basename(path)}` }, bytes);
    tar.finalize();
    const options = { timeout: WRITE, signal: context.signal };
    await helper.write(container, Readable.from(tar, { objectMode: false }), options);
  });
  return `Written to ${path} on ${on.node}.`;
}

/** Whether a change is for a file that a Compose project mounts. */
export function isFileChange({ id, kind }: PlannedChange): boolean {
  return (kind === 'config' || kind === 'secret') && id.split('/').length > 2;
}

/** Whether an engine failed to mount or read a path because it does not exist. */
function isMissingPath(error: unknown): boolean {
  return (
    isStatus(error, 404) ||
    (error instanceof EngineStatusError && /does not exist/.test(error.message))
  );
}

/** Checks whether the bind mount sources of the planned containers exist on their machines. */
export async function findPaths(
  changes: readonly PlannedChange[],
  input: Pick<PlanInput, 'source' | 'target' | 'choices'>,
  { engines }: LiveTarget,
  helpers: RunHelpers,
  { signal }: Pick<RunContext, 'signal'>,
): Promise<NonNullable<Facts['paths']>> {
  const found = new Map<string, 'found' | 'missing'>();
  const wanted = new Set(changes.filter(isActive).map(({ id }) => id));
  const definitions = input.source.definitions.filter(({ id }) => wanted.has(id));
  for (const { node, source } of bindMounts(definitions)) {
    const on = engines.get(nodeOf(node, input)?.name ?? '');
    const key = on === undefined ? undefined : pathOn(on.node, source);
    if (on === undefined || key === undefined || found.has(key)) continue;
    const helper = await helpers.on(on.engine);
    try {
      // The engine refuses to mount a missing path. The container is never started.
      await helper.remove(await helper.create({ folder: source }, signal));
      found.set(key, 'found');
    } catch (error) {
      if (!isMissingPath(error)) throw error;
      found.set(key, 'missing');
    }
  }
  return found;
}
