import * as vscode from 'vscode';
import { defined } from '../../core/util/defined';
import { changeTexts, type ShownVersion, textOf } from '../../core/contents/changeTexts';
import { type FormattedValue, formatValue } from '../../core/contents/formatValue';
import { coreErrors, isClusterBackupError } from '../../core/errors';
import type { DecryptionSecrets } from '../../core/ports';
import { readWithDecryption, openReadOnlyText, SHOW_SECRETS } from './definitionContent';
import { type DefinitionQuery, definitionUri } from './definitionUris';
import { commands } from '../../ids';
import { runCommand } from '../commands/runCommand';
import type { Services } from '../services';
import { backupSourceOf } from '../../runtime/cluster/clusterEntry';
import type { ListedBackup } from '../store/clusterStore';
import { backupName } from '../tree/backupItem';
import { type BrowsableContents, openFileContents, openSource } from './openContents';

/** Opens an object as a read-only document. Its secrets are masked until the user asks for them. */
export async function openObject(
  services: Services,
  contents: BrowsableContents,
  path: string,
  secrets?: true,
): Promise<void> {
  const object = await readObject(services, contents, path, secrets);
  if (object === undefined) return;
  const uri = await openReadOnlyText(object.title, object.query, object.text);
  await vscode.window.showTextDocument(uri, { preview: true });
  if (!object.isMasked) return;
  // Not awaited, because the user may never answer.
  void services.ui
    .info(`Secrets in ${path} are masked.`, SHOW_SECRETS)
    .then((answer) =>
      answer === undefined
        ? undefined
        : runCommand(services, commands.openBackup, () =>
            openObject(services, contents, path, true),
          ),
    );
}

/** Opens an object of a backup that is not open. The backup is read again if the user asks for its secrets. */
export async function openObjectOfBackup(
  services: Services,
  { entry, backup }: ListedBackup,
  path: string,
  decryption: DecryptionSecrets,
): Promise<void> {
  const details = {
    server: entry.server,
    file: backup.files[0].path,
    name: backupName(backup),
    decryption,
  };
  const source = backupSourceOf(entry, backup.id);
  const withSession: BrowsableContents['withSession'] = async (question) => {
    const opened = await readWithDecryption(
      services,
      entry,
      backup.files[0].path,
      (secrets) => openSource(services, source, { ...details, decryption: secrets }),
      decryption,
    );
    return opened.withSession(question).finally(() => opened.close());
  };
  await openObject(services, { ...details, withSession }, path);
}

/** Reads an object's text again for a document that VS Code reopens, for example after a window reload. */
export async function reloadObjectText(
  services: Services,
  { server, file, path, secrets }: Extract<DefinitionQuery, { of: 'object' }>,
): Promise<string> {
  if (file === undefined) {
    throw coreErrors.unknownBackup({ message: 'The source of this document no longer exists.' });
  }
  const opened = await openFileContents(services, { server }, file);
  try {
    return (await readObject(services, opened, path, secrets))?.text ?? '';
  } finally {
    opened.close();
  }
}

export function objectDocument(
  { server, file, cluster, name }: Pick<BrowsableContents, 'server' | 'file' | 'cluster' | 'name'>,
  path: string,
  form: DocumentForm,
  secrets?: true,
) {
  const query = {
    ...({ of: 'object', path, form } as const),
    ...defined({ server, file, cluster, secrets }),
  };
  const title = `${path} (${name}${secrets === true ? ', with secrets' : ''})`;
  // The URI has the same name on both sides, or the diff would show a renamed file.
  return { title, query, uri: definitionUri(path, query) };
}

type DocumentForm = FormattedValue['form'] | 'yaml';

/** Almost any text is valid YAML, so only manifests are highlighted as such. */
function documentFormOf({ form, text }: FormattedValue): DocumentForm {
  return form === 'text' && /^apiVersion: /m.test(text) ? 'yaml' : form;
}

export function formOf({ content }: ShownVersion): DocumentForm {
  return content === undefined ? 'text' : documentFormOf(formatValue(Buffer.from(content.bytes)));
}

/** Reads both sides of a diff. A side is undefined if the object does not exist there. */
export async function readChange(
  { machines }: Services,
  left: BrowsableContents,
  right: BrowsableContents,
  path: string,
) {
  const { before, after, isSame } = await left.withSession((before) =>
    right.withSession((after) =>
      machines.of(left).call('contentsVersions', { before, after, path, maxBytes: Infinity }),
    ),
  );
  const [oldText, newText] = isSame ? [textOf(before), textOf(after)] : changeTexts(before, after);
  return [
    before && { ...objectDocument(left, path, formOf(before)), text: oldText },
    after && { ...objectDocument(right, path, formOf(after)), text: newText },
  ];
}

/** Reads an object as text. Returns undefined if it does not exist. */
async function readObject(
  { machines }: Services,
  contents: BrowsableContents,
  path: string,
  secrets?: true,
) {
  try {
    const query = { path, secrets: secrets === true };
    const { bytes, masked } = await contents.withSession((session) =>
      machines.of(contents).call('contentsRead', { session, ...query }),
    );
    const value = formatValue(Buffer.from(bytes));
    const form = documentFormOf(value);
    const text = value.text;
    return { ...objectDocument(contents, path, form, secrets), text, isMasked: masked === true };
  } catch (error) {
    if (isClusterBackupError(error) && error.code === 'contents.notThere') return undefined;
    throw error;
  }
}
