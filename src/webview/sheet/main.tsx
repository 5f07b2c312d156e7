import { useState } from 'preact/hooks';
import type { Sheet } from '../../core/sheet';
import { post, startPage, useMessages } from '../components/page';
import { SheetView } from '../components/sheet';

const send: (request: { type: string; on?: string | undefined; value?: string | boolean }) => void =
  post;

/** The page for every subject that needs nothing but its sheet. */
function SheetPage() {
  const [sheet, setSheet] = useState<Sheet>();
  useMessages(({ shown }: { shown: Sheet }) => setSheet(shown));
  if (sheet === undefined) return null;
  return (
    <SheetView
      sheet={sheet}
      onAction={({ id, on }) => send({ type: id, on })}
      onAnswer={(on, value) => send({ type: 'answer', on, value })}
    />
  );
}

startPage(<SheetPage />);
