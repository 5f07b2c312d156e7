import { ObjectRecords, textRecord } from '../../../core/contents/objectRecords';
import { pathName } from '../../../core/contents/pathName';
import type {
  Contents,
  ContentsReader,
  EncryptedTempFile,
  SnapshotReport,
} from '../../../core/ports';
import { MarathonChecker } from './checker';
import { walkTree, canonicalJson } from './tree';

/** Matches a variable whose name suggests a secret. */
const SECRET_VARIABLE = /"(?=[^"]*(?:pass|secret|token|credential))([^"]*)": "(?:[^"\\]|\\.)+"/gi;

/** Reads an export for browsing its groups, apps and pods. */
export class MarathonContentsReader implements ContentsReader {
  private readonly checker = new MarathonChecker();
  private readonly notes: ObjectRecords;

  constructor(tempFile: EncryptedTempFile) {
    this.notes = new ObjectRecords(tempFile);
  }

  push(chunk: Uint8Array): Promise<void> {
    return this.checker.push(chunk);
  }

  async finish(): Promise<SnapshotReport> {
    const report = await this.checker.finish();
    const { document } = this.checker;
    for (const { kind, id, object } of document === undefined ? [] : walkTree(document.groups)) {
      // The children of a group are separate entries.
      const text = canonicalJson({
        ...object,
        apps: undefined,
        groups: undefined,
        pods: undefined,
      });
      const masked = text.replace(SECRET_VARIABLE, '"$1": "********"');
      this.notes.add(pathName(Buffer.from(id)), textRecord(kind, text, masked));
    }
    return report;
  }

  partial(): SnapshotReport {
    return this.checker.partial();
  }

  destroy(): void {
    this.checker.destroy();
  }

  contents(): Contents {
    return this.notes.contents(() => Promise.reject(new Error('All of it is text.')));
  }
}
