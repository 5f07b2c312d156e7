import type { Page } from 'playwright-core';

const PATIENCE_MS = 15_000;
const ATTEMPTS = 6;

/**
 * Waits for an item in the Explorer of a window that has just opened a workspace file.
 *
 * VS Code in a browser sometimes starts such a window without folders, although the file lists them. A reload shows
 * them. A file that lists no folders still fails here.
 */
export async function untilWorkspaceShows(page: Page, name: RegExp): Promise<void> {
  const item = page.getByRole('treeitem', { name }).first();
  const noFolders = page.getByText('You have not yet added a folder to the workspace');
  for (let attempt = 1; ; attempt++) {
    try {
      await item.waitFor({ timeout: PATIENCE_MS });
      return;
    } catch (error) {
      if (attempt === ATTEMPTS) throw error;
    }
    if (await noFolders.isVisible()) await page.reload();
  }
}
