import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Hint } from './sampleCluster';

const ID = 'sandboxGuide';

/** Writes a small extension that shows what to try, and arranges the window, which only an extension can do. */
export async function writeGuide(folder: string, hints: readonly Hint[]): Promise<void> {
  const manifest = {
    name: 'sandbox-guide',
    publisher: 'cluster-backup',
    version: '0.0.1',
    license: 'MIT',
    description: 'Shows what to try with the sample clusters.',
    engines: { vscode: '^1.134.0' },
    main: './main.js',
    activationEvents: ['onStartupFinished'],
    extensionKind: ['workspace'],
    contributes: {
      viewsContainers: { secondarySidebar: [{ id: ID, title: 'Try It', icon: '$(lightbulb)' }] },
      views: { [ID]: [{ id: ID, name: 'Try It' }] },
      viewsWelcome: [{ view: ID, contents: welcomeText(hints) }],
    },
  };
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, 'package.json'), JSON.stringify(manifest));
  await copyFile(join(__dirname, 'guideExtension.js'), join(folder, 'main.js'));
}

/** VS Code shows a link that has its own line as a button. */
function welcomeText(hints: readonly Hint[]): string {
  const steps = hints.map(({ text, button }, at) => {
    const step = `${at + 1}. ${text}`;
    if (button === undefined) return step;
    const query = encodeURIComponent(JSON.stringify([button.argument ?? {}]));
    return `${step}\n[${button.title}](command:${button.command}?${query})`;
  });
  return ['These clusters are samples, and are deleted when you stop.', ...steps].join('\n');
}
