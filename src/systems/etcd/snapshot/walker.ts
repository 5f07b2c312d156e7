import type { ObjectVisitor, ObjectWalker, WalkSettings } from '../../../core/ports';
import { KeyReader } from '../database/keyReader';
import { tempFileOpener } from '../../kubernetes/archive/tempFileOpener';

export function etcdWalker(visitor: ObjectVisitor, settings?: WalkSettings): ObjectWalker {
  const reader = new KeyReader(tempFileOpener(settings)());
  return {
    push: (chunk) => reader.push(chunk),
    async finish() {
      try {
        // A backup does not need the large table of Kubernetes' fields.
        const { ENCRYPTED, loadDecoder, rawOfKey } = await import('./objects');
        const objectOf = await loadDecoder(settings?.env ?? {});
        for await (const stored of reader.keys()) {
          const object = objectOf(stored);
          visitor.object(object);
          // A plain key has nothing but its value.
          if (object.value !== stored.value) visitor.raw?.(rawOfKey(object, stored));
        }
        let count = 0;
        for await (const value of visitor.raw ? reader.otherBytes() : []) {
          const isUndecoded = value.includes(ENCRYPTED);
          visitor.raw?.({ path: `database/${++count}`, value, isSecret: true, isUndecoded });
        }
        return {};
      } finally {
        reader.destroy();
      }
    },
    destroy: () => reader.destroy(),
  };
}
