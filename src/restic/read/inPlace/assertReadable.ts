import type { RunContext, UnpackRequest, WithShell } from '../../../core/ports';
import { readAllHere, readAllInHelper } from '../readAll';
import { isHelpersBucket } from './helperRestore';
import { keyOf, type SavedEntries } from './savedEntries';

/** As `DataReader.assertReadable`. Without a comparison, any file may be needed. */
export async function assertReadable(
  saved: SavedEntries,
  withShell: WithShell,
  request: UnpackRequest,
  context: RunContext,
): Promise<void> {
  const { repository } = saved;
  const { snapshot, phase, include } = request;
  context.progress({ phase });
  const paths = await pathsToRead(saved, request, context.signal);
  const at = { snapshot, phase, bytes: include === undefined ? request.bytes : undefined };
  if (request.isMounted === true || isHelpersBucket(repository)) {
    await withShell(async (shell) => {
      for (const path of paths)
        await readAllInHelper({ repository, shell }, { ...at, path }, context);
    });
  } else {
    for (const path of paths) await readAllHere(repository, { ...at, path }, context);
  }
  if (include === undefined) saved.verified.add(keyOf(request));
}

async function pathsToRead(saved: SavedEntries, request: UnpackRequest, signal: AbortSignal) {
  if (request.include === undefined) return [request.path];
  const paths = new Set<string>();
  for await (const { name, path, type } of saved.list(request, signal)) {
    // An argument must be UTF-8, so any other name is read with its folder.
    if (request.include.includes(name) && (type === 'file' || type === 'directory'))
      paths.add(path.replace(/\/[^/]*\uFFFD.*/s, ''));
  }
  return [...paths];
}
