import type { RunContext } from '../../../../core/ports';
import type { ContentSink } from '../../archive/walkArchive';
import type { SourceContent } from '../../changes/model';
import { FILE_RESTORE_LIMITS } from '../../changes/savedEntries';
import { walkBackup } from '../../data/incremental/restore/walkBackup';
import type { ApplyRequest } from '../request';
import { FileSelection } from './savedFiles';

export interface FileHandlers {
  /** Returns the contents of which files are written, by their IDs. */
  open(): Promise<ReadonlyMap<string, SourceContent>>;
  content(id: string, content: SourceContent): Promise<ContentSink | undefined>;
}

/**
 * Passes the chosen files to sinks. If the plan has kept all of them, only the beginning of the backup is read.
 */
export async function walkChosenFiles(
  request: ApplyRequest,
  handlers: FileHandlers,
  context: RunContext,
): Promise<void> {
  const { kept } = request;
  const selectionOf = (id: string) => new FileSelection(id, request.choices.only);
  const found = { contents: [] as [string, SourceContent][], areKept: false };
  try {
    await walkBackup(request, context, {
      paths: (id) => selectionOf(id).rawPaths,
      limits: FILE_RESTORE_LIMITS,
      async head() {
        found.contents = [...(await handlers.open())];
        found.areKept = found.contents.every(([id, { sha256 }]) =>
          kept.has(sha256, selectionOf(id)),
        );
      },
      content(folder) {
        const written = found.contents.find(([, content]) => content.folder === folder);
        return written && !found.areKept ? handlers.content(...written) : undefined;
      },
      isDone: () => found.areKept,
    });
    for (const [id, content] of found.areKept ? found.contents : []) {
      const sink = await handlers.content(id, content);
      if (sink !== undefined) await kept.replay(content.sha256, selectionOf(id), sink);
    }
  } finally {
    await kept.deleteAll();
  }
}
