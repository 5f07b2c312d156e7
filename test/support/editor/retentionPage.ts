import type { Workbench } from './workbench';

/**
 * Selects how long manual backups are kept in the open form of a cluster's page, saves, and confirms any deletion.
 *
 * @param limit as the list shows it: "the last 3", "for a week"
 */
export async function keepManualBackups(workbench: Workbench, limit: string): Promise<void> {
  const page = workbench.customEditorFrame();
  await page.getByRole('combobox', { name: 'Keep manual backups' }).selectOption(limit);
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  const saved = page.getByRole('heading', { name: 'Saved', exact: true });
  const confirm = page.getByRole('button', { name: 'Save…' });
  await saved.or(confirm).waitFor();
  if (await confirm.isVisible()) {
    await confirm.click();
    await workbench.answerDialog('Save and Delete');
  }
  await saved.waitFor();
}
