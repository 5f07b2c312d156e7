import type { BackupTexts, TextForm } from '../../../core/ports';
import type { KeptHead, SwarmChecker } from '../archive/checker';
import { nameMapOf, portable, portableText } from '../objects/portable';

/** Returns the definitions and Compose files of an archive, which come before its volumes. */
export function archiveTexts({ manifest, head }: SwarmChecker): BackupTexts | undefined {
  if (manifest === undefined) return undefined;
  return {
    created: manifest.created,
    hasAll: head.isComplete,
    text: (id = '', as) => textOf(head, id, as),
  };
}

function textOf({ definitions, texts, stacks }: KeptHead, id: string, as: TextForm) {
  if (as === 'compose') return stacks.get(id);
  if (as === 'json') return texts.get(id)?.toString('utf8');
  const definition = definitions.find((one) => one.id === id);
  return definition && portableText(portable(definition, nameMapOf(definitions)));
}
