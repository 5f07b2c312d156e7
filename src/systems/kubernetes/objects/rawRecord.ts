import { gunzipSync } from 'node:zlib';
import type { RawRecord, WalkedObject } from '../../../core/ports';
import { tryParse } from '../../../core/util/catchErrors';
import { type JsonObject, objectAt, textAt } from '../../shared/jsonValues';

const MAX_RELEASE_BYTES = 32 << 20;
/** The start of a gzip file in Base64. Helm stores a release like this, with its values (pkg/storage/driver/util.go). */
const GZIP_BASE64 = 'H4sI';

/** An object as it is stored, with its status. The data of a Secret or a ConfigMap follows, decoded. */
export function rawRecordOf({ path, masked, original, value }: WalkedObject): RawRecord {
  const json = original ?? value;
  const resource = /\/(secrets|configmaps)\/[^/]+$/.exec(path)?.[1];
  const object = resource && tryParse(() => JSON.parse(json.toString()) as JsonObject);
  if (!object) return { path, value: json, isSecret: masked !== undefined };
  const valuesOf = (field: string, encoding: BufferEncoding) =>
    Object.keys(objectAt(object, field)).map((key) =>
      Buffer.from(textAt(object, field, key) ?? '', encoding),
    );
  const isSecret = resource === 'secrets';
  const decoded = valuesOf(isSecret ? 'data' : 'binaryData', 'base64');
  const release = (isSecret ? decoded : valuesOf('data', 'utf8')).find(
    (one) => one.toString('latin1', 0, GZIP_BASE64.length) === GZIP_BASE64,
  );
  const unpacked =
    release &&
    tryParse(() =>
      gunzipSync(Buffer.from(release.toString(), 'base64'), { maxOutputLength: MAX_RELEASE_BYTES }),
    );
  const parts = [json, ...decoded, ...(unpacked ? [unpacked] : [])];
  return {
    path,
    value: Buffer.concat(parts.flatMap((part) => [part, Buffer.from('\n')])),
    isSecret: isSecret || masked !== undefined,
    isUndecoded: release !== undefined && unpacked === undefined,
  };
}
