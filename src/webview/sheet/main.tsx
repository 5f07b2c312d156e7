import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Sheet } from '../../core/model/sheet';
import { post, startPage, useMessages } from '../components/page';
import { SheetView } from '../components/sheet';
import '../components/summary.css';

const send: (request: { type: string; on?: string | undefined; value?: string | boolean }) => void =
  post;

/** The generic page that only renders a sheet. When `focus` changes, the keyboard focus moves to that heading. */
function SheetPage() {
  const [sheet, setSheet] = useState<Sheet & { focus?: string }>();
  useMessages(({ shown }: { shown: Sheet }) => setSheet(shown));
  const previous = useRef<string | undefined>(undefined);
  const focused = document.activeElement;
  useLayoutEffect(() => {
    const { focus } = sheet ?? {};
    if (focus && previous.current && focus !== previous.current) {
      [...document.querySelectorAll('h3')].find((h3) => h3.textContent.endsWith(focus))?.focus();
    } else if (focused?.isConnected === false) {
      // One button has replaced another.
      document.querySelector('button')?.focus({ preventScroll: true });
    }
    previous.current = focus;
  });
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
