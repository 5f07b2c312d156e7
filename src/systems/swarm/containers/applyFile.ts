import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { pack } from 'tar-stream';
import { defined } from '../../../core/defined';
import type { PlannedChange } from '../../../core/plan';
import type { RunContext } from '../../../core/ports';
import { isChosen } from '../../../core/restoreChoices';
import { MOUNT, type RunHelpers } from '../../shared/docker/cluster/helperContainers';
import { textAt } from '../archive/jsonValues';
import type { Facts, PlanInput } from '../restore/model';
import { nodeOf } from '../restore/planner';
import type { LiveTarget } from '../restore/target';
import type { NodeWork } from './apply';
import { pathOn } from './decideFile';
import { isMountedFile, isPlainPath, type MountedFile } from './mountedFiles';
import { isMissingPath } from './paths';
import { notRehearsed } from './rehearsed';

/** Seconds that an engine may take to write a small file. */
const WRITE = 60;
const MOST_BYTES = 1_000_000;

/** Compares the files that Compose projects mount with those on the machines where they would be written. */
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

/** Writes a file to the path that the plan has shown. */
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

/** Whether a change is of such a file. */
export function isFileChange({ id, kind }: PlannedChange): boolean {
  return (kind === 'config' || kind === 'secret') && id.split('/').length > 2;
}
