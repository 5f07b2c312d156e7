// Makes cluster-backup.vsix, and fails if that is too large. vsce first runs the script `vscode:prepublish`.
import { readFile, rm, stat, writeFile } from 'node:fs/promises';
import { createVSIX } from '@vscode/vsce';

const FILE = 'cluster-backup.vsix';
const CHANGES = 'media/extensionChanges.md';
const MAX_BYTES = 5_000_000;

// The extension's page opens only links to the web, so those to the manual would be dead.
const changelog = await readFile('CHANGELOG.md', 'utf8');
await writeFile(CHANGES, changelog.replaceAll(/\[([^\]]+)\]\((?!https:)[^)]+\)/g, '$1'));
try {
  await createVSIX({
    packagePath: FILE,
    readmePath: 'media/extensionPage.md',
    changelogPath: CHANGES,
    dependencies: false,
    allowMissingRepository: true,
  });
} finally {
  await rm(CHANGES);
}
const { size } = await stat(FILE);
if (size > MAX_BYTES) {
  await rm(FILE);
  console.error(
    `Error: ${FILE} would have ${size} bytes, and the limit is ${MAX_BYTES}. Look for what has grown in the list above.`,
  );
  process.exitCode = 1;
}
