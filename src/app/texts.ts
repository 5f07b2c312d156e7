import { defined } from '../core/defined';
import { coreErrors, isClusterBackupError } from '../core/errors';
import { openPlain } from '../core/operations/source';
import { checkStored } from '../core/operations/verifySource';
import type { DecryptionSecrets, RunContext, TextForm, TextsReader } from '../core/ports';
import { FileByBytes } from '../systems/byBytes';
import { formatById, formatOfFile, usualFormat } from '../systems/formats';
import { encryptor, openKnown } from './parts';
import type { SourceRef } from './parts';

/** Texts of backups. */
export interface Texts {
  /**
   * The text of one object of a backup, for which only its beginning may be read; without an id all of it, where it is one
   * text.
   *
   * @returns `text` is absent where there is none such
   * @throws `core.needsPassphrase`, `core.needsKey`, `openpgp.wrongPassphrase`, what is wrong with a damaged one that
   *   tells nothing
   */
  backupText(
    p: { source: SourceRef; decryption: DecryptionSecrets; id?: string | undefined; as: TextForm },
    c: RunContext,
  ): Promise<{ text?: string; created?: string }>;
}

export function createTexts(): Texts {
  return {
    async backupText({ source, decryption, id, as }, context) {
      const stored = await openKnown(source, context.log);
      const { name, backup } = stored;
      const format = await formatById(backup?.manifest.format ?? formatOfFile(name) ?? usualFormat);
      const reader = new FileByBytes<TextsReader>(format, name, (of) => {
        if (of.texts !== undefined) return of.texts();
        throw coreErrors.unsupported({
          message: `${name} has no texts to show (${of.title}).`,
        });
      });
      const plain = await openPlain(stored, await encryptor(), decryption, context, 'Reading');
      const hasAll = () => reader.chosen?.hasAll === true;
      try {
        for await (const chunk of plain.stream as AsyncIterable<Buffer>) {
          await reader.push(chunk);
          if (hasAll()) break;
        }
        if (!hasAll()) {
          await reader.finish();
          checkStored(stored, plain.storedSha256(), plain.storedBytes());
        }
      } catch (error) {
        // Of a damaged one, what came before can be read, where that tells something.
        const { created, hasAll: has } = reader.chosen ?? {};
        if (!isClusterBackupError(error) || has === undefined || created === undefined) throw error;
      } finally {
        plain.stream.destroy();
      }
      const texts = await reader.reader();
      const text = texts.text(id, as);
      const { created } = texts;
      return defined({ text, created });
    },
  };
}
