import { stat } from 'node:fs/promises';
import { parseAllDocuments, type ScalarTag } from 'yaml';
import { readSmallFile, unreadableReasonText } from '../../../../host/fs/smallFile';
import { lineCounter } from '../../../../core/config/textFile';
import { decodeText } from '../../../../core/util/textEncoding';
import { tryParse } from '../../../../core/util/catchErrors';
import { cloneJson, type Json } from '../../../shared/jsonValues';
import { patchErrors } from './errors';

/** Of a file together with the files that it names. */
const MAX_PATCH_BYTES = 1 << 20;

/** Kustomize reads `defaultMode: 0644` as YAML 1.1 does. */
const OCTAL: ScalarTag = {
  tag: 'tag:yaml.org,2002:int',
  default: true,
  test: /^0[0-7]+$/,
  resolve: (digits) => parseInt(digits, 8),
};

/** Returns a function that reads files, up to the limit for all of them. */
export function textReader(): (file: string) => Promise<string> {
  let total = 0;
  return async (file) => {
    const badFile = (reason: string) =>
      patchErrors.badFile({ message: `The patch file ${file} ${reason}.` });
    const [bytes, info] = await Promise.all([
      readSmallFile(file, MAX_PATCH_BYTES),
      stat(file),
    ]).catch((error: unknown) => {
      throw badFile(unreadableReasonText(error));
    });
    if (!info.isFile()) throw badFile("is a pipe or a device, so it can't be read a second time");
    if ((total += bytes.length) > MAX_PATCH_BYTES)
      throw badFile(`and the files before it have more than ${MAX_PATCH_BYTES >> 20} MiB`);
    const { text } = decodeText(bytes, `The patch file ${file}`, patchErrors.badFile);
    return text.replace(/\r\n?/g, '\n');
  };
}

/**
 * Parses YAML or JSON, and leaves out empty documents. Errors quote nothing, because the text can contain secrets.
 *
 * @param where names the text at the start of a sentence
 */
export function parseDocuments(text: string, where: string): Json[] {
  const invalid = (reason: string) => patchErrors.invalid({ message: `${where} ${reason}.` });
  const documents = tryParse(() =>
    parseAllDocuments(text, {
      customTags: (tags) => [OCTAL, ...tags],
      intAsBigInt: true,
      merge: true,
      resolveKnownTags: false,
      prettyErrors: false,
      logLevel: 'silent',
    }),
  );
  const [error] = documents?.flatMap(({ errors }) => errors) ?? [];
  if (error) {
    const reason = error.code === 'DUPLICATE_KEY' ? 'repeats a field' : 'is not valid YAML or JSON';
    throw invalid(`${reason} in line ${lineCounter(text)(error.pos[0])}`);
  }
  const values = tryParse(() => documents?.map((one) => cloneJson(one.toJS() as Json)));
  if (values === undefined)
    throw invalid('is nested too deeply, or has unknown or too many aliases');
  return values.filter((value) => value !== null);
}
