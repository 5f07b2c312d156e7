import { useState } from 'preact/hooks';
import { counted, countText } from '../../text/figures';
import { dayText, timeText } from '../../text/localTime';
import type { Scale } from './axis';
import type { Mark } from './shapes';
import { AmountShape, Shape, SizeShape } from './symbols';

/** How many more marks a list shows when it is scrolled to its end. */
const LIST_PAGE_MARKS = 100;

const joined = (...texts: (string | undefined)[]) => texts.filter(Boolean).join(' · ');
const markTitle = ({ time, text }: Mark) => joined(timeText(time), text);

/** All that the tooltip says about a mark, in one line. */
export const markText = (mark: Mark): string =>
  joined(markTitle(mark), mark.amountText, mark.sizeText);

export function hasModifier({ ctrlKey, metaKey, shiftKey }: MouseEvent | KeyboardEvent): boolean {
  return ctrlKey || metaKey || shiftKey;
}

/** Shifts a box by a share of its own width, so that it stays inside the track wherever its mark is. */
function placedAt([mark]: readonly Mark[], scale: Scale) {
  const share = (100 * scale.x(mark?.time ?? 0)) / scale.width;
  return { left: `${share}%`, translate: `${-share}%` };
}

/** Explains a mark, its bar and its point of the line, or else says how to reach the marks that share a place. */
export function Tooltip({ marks, scale }: { marks: readonly Mark[]; scale: Scale }) {
  const [newest] = marks;
  if (newest === undefined) return null;
  const { style, amountText, sizeText } = newest;
  const isOutside = newest.time < scale.from && marks.length > 1;
  return (
    <div class="popup tooltip" aria-hidden="true" style={placedAt(marks, scale)}>
      {isOutside ? (
        <div>
          {counted(marks.length, 'backup')} from before this time range, the newest from{' '}
          {dayText(newest.time)}
        </div>
      ) : (
        <>
          <div>
            <Shape style={style} /> {markTitle(newest)}
          </div>
          {amountText && (
            <div>
              <AmountShape /> {amountText}
            </div>
          )}
          {sizeText && (
            <div>
              <SizeShape /> {sizeText}
            </div>
          )}
        </>
      )}
      {marks.length > 1 && (
        <span class="second">
          {isOutside ? '' : `${countText(marks.length)} marks overlap here. `}Click to list them.
        </span>
      )}
    </div>
  );
}

/** Lets the pointer choose among marks that overlap. The keyboard reaches each of them on the track. */
export function MarkList(props: {
  marks: readonly Mark[];
  scale: Scale;
  onChoose: (mark: Mark, adds: boolean) => void;
}) {
  const { marks, scale, onChoose } = props;
  const [count, setCount] = useState(LIST_PAGE_MARKS);
  const onScroll = ({ currentTarget: list }: { currentTarget: Element }) => {
    if (list.scrollTop + 2 * list.clientHeight > list.scrollHeight)
      setCount(count + LIST_PAGE_MARKS);
  };
  return (
    <div
      class="popup mark-list"
      aria-hidden="true"
      style={placedAt(marks, scale)}
      onScroll={onScroll}
      // Keeps the focus on the track.
      onMouseDown={(event) => event.preventDefault()}
    >
      {marks.slice(0, count).map((mark) => (
        <div onClick={(event) => onChoose(mark, hasModifier(event))}>
          <Shape style={mark.style} /> {markText(mark)}
        </div>
      ))}
    </div>
  );
}
