import { isDeepStrictEqual } from 'node:util';
import type { SystemDefinition } from '../ports';
import { tryParse } from '../util/catchErrors';

type Fields = Readonly<Record<string, unknown>>;

/** Whether both have the same address, however it is written, and select the same there, such as a project. */
export function isSameConnection(system: SystemDefinition, first: Fields, second: Fields): boolean {
  const addressOf = (fields: Fields) => system.secretBinding(system.schema.parse(fields));
  const hasSameAddress = tryParse(() => addressOf(first) === addressOf(second)) ?? false;
  return hasSameAddress && hasSameSelection(system, first, second);
}

export function hasSameSelection({ setup }: SystemDefinition, first: Fields, second: Fields) {
  const selectionOf = (fields: Fields) =>
    setup?.map(
      (question) => question.kind === 'list' && !question.isFilter && fields[question.field],
    );
  return isDeepStrictEqual(selectionOf(first), selectionOf(second));
}
