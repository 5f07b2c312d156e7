import { execFile } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import writeFileAtomic from 'write-file-atomic';
import { readSmallText, unreadableReasonText } from '../../backupFolder/fs/smallFile';
import { configErrors } from '../../core/config/configErrors';
import { homeFolder } from '../../core/util/home';
import { SERVICE_NAME, parseVariables } from '../environment/installedAgent';
import { cronSecretsFile, systemdSecretsFolder } from '../environment/userFolders';

// A server has one store of secrets: the private file that its schedules read.

const isUser = () => process.getuid?.() !== 0;

const readIfThere = (file: string) =>
  readSmallText(file).catch((cause: unknown) => {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw configErrors.unreadable({ message: `${file} ${unreadableReasonText(cause)}.`, cause });
  });

/** That of cron, then that of systemd. */
function secretsFiles(userConfigFile: string) {
  return [
    cronSecretsFile(userConfigFile),
    join(systemdSecretsFolder(isUser(), homeFolder()), 'agent.env'),
  ] as const;
}

/** @throws `config.unreadable` */
export async function readAgentSecrets(userConfigFile: string): Promise<Record<string, string>> {
  const texts = await Promise.all(secretsFiles(userConfigFile).map(readIfThere));
  return Object.fromEntries(texts.flatMap((text = '') => [...parseVariables(text)]));
}

/** Adds variables. A stored secret may be the only copy, so its line stays: the last one of a name counts. */
export async function storeAgentSecrets(
  userConfigFile: string,
  variables: Readonly<Record<string, string>>,
): Promise<void> {
  const [ofCron, ofSystemd] = secretsFiles(userConfigFile);
  const hasService = (await readIfThere(ofSystemd)) !== undefined;
  const [file, prefix] = hasService ? [ofSystemd, ''] : [ofCron, 'export '];
  const lines = Object.entries(variables).map(([name, value]) => {
    if (!/^[a-z_]\w*$/i.test(name))
      throw configErrors.invalid({ message: `A shell can't set the variable "${name}".` });
    return `${prefix}${name}="${value.replace(/["\\$`]/g, '\\$&')}"\n`;
  });
  const before = ((await readIfThere(file)) ?? '').replace(/[^\n]$/, '$&\n');
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  await writeFileAtomic(file, before + lines.join(''), { mode: 0o600 });
  // A service reads the file only when it starts.
  if (hasService)
    await new Promise((done) =>
      execFile(
        'systemctl',
        [...(isUser() ? ['--user'] : []), '--no-block', 'try-restart', SERVICE_NAME],
        done,
      ),
    );
}
