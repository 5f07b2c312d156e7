import type { RunContext } from '../../../../core/ports';
import type { SwarmHead } from '../../archive/headReader';
import type { ContentSink } from '../../archive/walkArchive';
import type { SourceContent } from '../../changes/model';
import { FILE_RESTORE_LIMITS } from '../../changes/savedEntries';
import { walkBackup } from '../../data/incremental/restore/walkBackup';
import { KeptSelections } from '../../data/keptSelections';
import type { ApplyRequest } from '../apply/runState';
import { FileSelection } from './savedFiles';

export interface FileHandlers {
  /** Returns the contents of which files are written, by their IDs. */
  head(head: SwarmHead): Promise<ReadonlyMap<string, SourceContent>>;
  content(id: string, content: SourceContent): Promise<ContentSink | undefined>;
}

/**
 * Passes the chosen files to sinks. If the plan has kept all of them, only the beginning of the backup is read.
 *
 * @param state the user's state folder
 */
export async function walkChosenFiles(
  request: ApplyRequest,
  state: string,
  handlers: FileHandlers,
  context: RunContext,
): Promise<void> {
  const kept = new KeptSelections(state, request.listings);
  const selectionOf = (id: string) => new FileSelection(id, request.choices.only);
  const found = { contents: [] as [string, SourceContent][], areKept: false };
  try {
    await walkBackup(request, context, {
      paths: (id) => selectionOf(id).rawPaths,
      limits: FILE_RESTORE_LIMITS,
      async head(head) {
        found.contents = [...(await handlers.head(head))];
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
