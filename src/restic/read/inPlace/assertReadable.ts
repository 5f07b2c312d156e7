import type { RunContext, UnpackRequest, WithShell } from '../../../core/ports';
import { readAllHere, readAllInHelper } from '../readAll';
import { isHelpersBucket } from './helperRestore';
import type { SavedEntries } from './savedEntries';

/** As `DataReader.assertReadable`. Until the programs stop they can change any file, so all files may be needed. */
export async function assertReadable(
  saved: SavedEntries,
  withShell: WithShell,
  request: UnpackRequest & { isMounted?: boolean },
  context: RunContext,
): Promise<void> {
  const { repository } = saved;
  const { snapshot, phase } = request;
  const { signal, progress } = context;
  progress({ phase });
  const paths = await pathsToRead(saved, request, signal);
  if (request.isMounted === true || isHelpersBucket(repository)) {
    return withShell(async (shell) => {
      for (const path of paths)
        await readAllInHelper({ repository, shell }, { snapshot, path }, context);
    });
  }
  for (const path of paths) await readAllHere(repository, { snapshot, path }, signal);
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
