import * as vscode from 'vscode';
import { runCommand } from '../commands/runCommand';
import { pathOnDisk } from '../documents/pathOnDisk';
import type { Services } from '../services';
import type { ClusterTreeNode } from '../tree/nodes';

const URI_LIST_MIME = 'text/uri-list';

/** Handles a file that is dropped on a cluster or on any row below it. */
export function createDropController(
  services: () => Services,
): vscode.TreeDragAndDropController<ClusterTreeNode> {
  return {
    dragMimeTypes: [],
    dropMimeTypes: [URI_LIST_MIME],
    async handleDrop(target, data) {
      const lines = (await data.get(URI_LIST_MIME)?.asString())?.split(/\r?\n/) ?? [];
      const [uri] = lines.filter((line) => line !== '' && !line.startsWith('#'));
      const entry = target?.entry;
      if (uri === undefined || entry === undefined) return;
      await runCommand(services(), 'drop', async () =>
        (await import('./importFile')).handleDroppedFile(
          services(),
          entry,
          pathOnDisk(vscode.Uri.parse(uri)),
        ),
      );
    },
  };
}
