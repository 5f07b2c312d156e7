import { REPOSITORIES_FOLDER } from '../../model/incrementalData';
import type { RunContext } from '../../ports';
import type { OpenLocation } from '../copy/copyTypes';
import type { EncryptionDependencies, Replacements } from './encryptionTypes';
import { leftFile } from './leftFiles';
import { repositoriesOf, type Survey, type SurveyedBackup } from './survey';

/**
 * Deletes the password files for previous passphrases from the repositories whose backups were all re-encrypted.
 *
 * @param location undefined for the backup folder
 * @param survey from before the re-encryption
 */
export async function removePreviousPasswords(
  { passwords, backupFolder }: EncryptionDependencies,
  location: OpenLocation | undefined,
  survey: Survey<SurveyedBackup>,
  { files, copies, left }: Replacements,
  context: RunContext,
): Promise<void> {
  const at = location?.to ?? backupFolder.location;
  // An encrypted file without a manifest may need any repository.
  const isUncertain = survey.left.some((one) => one.at === at && one.encryption !== 'none');
  if (passwords === undefined || isUncertain) return;
  const replaced = new Set([...files, ...copies]);
  const kept = survey.backups
    .flatMap(({ outdated }) => outdated)
    .filter(({ shown }) => !replaced.has(shown));
  const needed = repositoriesOf(kept.map(({ backup }) => backup));
  for (const name of survey.repositories.filter((one) => !needed.includes(one))) {
    try {
      // A killed run may have left the bucket without the new file.
      if (location === undefined) await passwords.store(name, context);
      await passwords.removePrevious(name, location, context.signal);
    } catch (error) {
      left.push(
        leftFile({ file: `${REPOSITORIES_FOLDER}/${name}`, at, encryption: 'unknown' }, error),
      );
    }
  }
}
