import { ObjectRecords, textRecord } from '../../../core/contents/objectRecords';
import type { ObjectRecord } from '../../../core/contents/objectRecords';
import { pathName } from '../../../core/contents/pathName';
import { ListingBuilder } from '../../../core/index/listing';
import type {
  Contents,
  ContentsReader,
  EncryptedTempFile,
  Lister,
  Listing,
} from '../../../core/ports';
import { MarathonChecker } from './checker';
import { walkTree, canonicalJson } from './tree';

/** Matches a variable whose name suggests a secret. */
const SECRET_VARIABLE = /"(?=[^"]*(?:pass|secret|token|credential))([^"]*)": "(?:[^"\\]|\\.)+"/gi;

/** Reads an export for browsing its groups, apps and pods. */
export class MarathonContentsReader extends MarathonChecker implements ContentsReader {
  constructor(private readonly tempFile: EncryptedTempFile) {
    super();
  }

  contents(): Contents {
    const records = new ObjectRecords(this.tempFile);
    for (const [path, record] of recordsOf(this)) records.add(path, record);
    return records.contents(() => Promise.reject(new Error('All of it is text.')));
  }
}

/** It needs no limit, because the checker keeps the whole export in memory anyway. */
export class MarathonLister extends MarathonChecker implements Lister {
  listing(): Listing {
    const builder = new ListingBuilder();
    for (const [path, record] of recordsOf(this)) builder.addRecord(path, record);
    return builder.finish();
  }
}

function* recordsOf({ document }: MarathonChecker): Generator<[string, ObjectRecord]> {
  for (const { kind, id, object } of document === undefined ? [] : walkTree(document.groups)) {
    // The children of a group are separate entries.
    const text = canonicalJson({ ...object, apps: undefined, groups: undefined, pods: undefined });
    const masked = text.replace(SECRET_VARIABLE, '"$1": "********"');
    yield [pathName(Buffer.from(id)), textRecord(kind, text, masked)];
  }
}
