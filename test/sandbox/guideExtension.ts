// The code of the extension that guide.ts writes. It is copied alone, so it can't import other files.
import { setTimeout } from 'node:timers/promises';
import { commands, window } from 'vscode';

/** Another extension can't observe when the tree has drawn its rows. */
const DRAWING_MS = 1000;

export function activate(): void {
  // Only an empty tree shows its welcome text.
  window.registerTreeDataProvider('sandboxGuide', {
    getChildren: () => [],
    getTreeItem: () => ({}),
  });
  // The view stays blank until the activation has ended.
  void arrangeWindow();
}

async function arrangeWindow(): Promise<void> {
  const run = commands.executeCommand;
  // The sample clusters are added already.
  await run('setContext', 'clusterBackup:done', 'add');
  await run('sandboxGuide.focus');
  await run('clusterBackup.clusters.focus');
  await run('clusterBackup.overview.show');
  await run('clusterBackup.cluster.refresh');
  await setTimeout(DRAWING_MS);
  await run('clusterBackup.clusters.focus');
  // The commands can get lost while the window is starting, so the first sample gets them again.
  for (const focusRow of [
    'list.focusFirst',
    'list.focusLast',
    'list.focusFirst',
    'list.focusFirst',
  ]) {
    await run(focusRow);
    await run('list.expand');
    await setTimeout(DRAWING_MS);
  }
}
