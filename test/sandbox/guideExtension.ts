// The code of the extension that guide.ts writes. It is copied alone, so it can't import other files.
import { commands, window } from 'vscode';

export function activate(): void {
  // Only an empty tree shows its welcome text.
  window.registerTreeDataProvider('sandboxGuide', {
    getChildren: () => [],
    getTreeItem: () => ({}),
  });
  // The view stays blank until the activation has ended.
  void arrangeWindow();
}

/** Expands no row: `list.expand` logs a TreeError if the tree is being redrawn, which another extension can't observe. */
async function arrangeWindow(): Promise<void> {
  const run = commands.executeCommand;
  // The sample clusters are added already.
  await run('setContext', 'clusterBackup:done', 'add');
  await run('sandboxGuide.focus');
  await run('clusterBackup.clusters.focus');
  await run('clusterBackup.overview.show');
}
