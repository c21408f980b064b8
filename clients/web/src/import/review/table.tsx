// The videos of an export as a table with check boxes.
import { List } from '../../parts/list';
import { useSlices } from '../../parts/use_list';
import { size } from '../../storage/size';
import { t } from '../../text';
import { Remarks } from '../parts';
import type { Video } from '../read';
import { dateText, remarksOf, visibilityText } from './row_texts';
import type { Row } from './rows';

interface Actions {
  tick: (videos: Video[], isOn: boolean) => void;
  pair: (video: Video) => void;
}

function VideoRow({ row, tick, pair }: Actions & { row: Row }) {
  const { video } = row;
  return (
    <tr>
      <td>
        <label>
          <input
            type="checkbox"
            aria-label={video.title}
            checked={row.isSelected}
            disabled={!row.isImportable}
            onChange={(e) => tick([video], e.currentTarget.checked)}
          />
        </label>
      </td>
      <th scope="row">
        <bdi>{video.title}</bdi>
        <Remarks texts={remarksOf(row)} />
        {row.isPairable && (
          <p>
            <button type="button" class="btn line" onClick={() => pair(video)}>
              {t.importPair}
            </button>{' '}
            <bdi class="small">{video.file?.name}</bdi>
          </p>
        )}
      </th>
      <td class="small">{visibilityText(row)}</td>
      <td class="muted small num">{dateText(video)}</td>
      <td class="muted small num r">{video.file && <bdi>{size(video.file.size)}</bdi>}</td>
    </tr>
  );
}

/** Its check box also reaches the rows of further pages. */
function Head({ rows, tick }: Pick<Actions, 'tick'> & { rows: Row[] }) {
  const importable = rows.filter((row) => row.isImportable);
  const hasAny = importable.some((row) => row.isSelected);
  // It never adds loose files to other videos: they may be the files of those.
  const usual = importable.filter((row) => !row.isLoose);
  const reached = usual.length > 0 ? usual : importable;
  const hasAll = hasAny && reached.every((row) => row.isSelected);
  const toggle = () => {
    const videos = (hasAll ? importable : reached).map((row) => row.video);
    tick(videos, !hasAll);
  };
  return (
    <thead>
      <tr>
        <td>
          <label>
            <input
              type="checkbox"
              aria-label={t.selectMatching(reached.length)}
              checked={hasAll}
              indeterminate={hasAny && !hasAll}
              disabled={reached.length === 0}
              onChange={toggle}
            />
          </label>
        </td>
        <th scope="col">{t.videosTab}</th>
        <th scope="col" class="wide">
          {t.videoVisibility}
        </th>
        <th scope="col" class="wide">
          {t.recordingDate}
        </th>
        <th scope="col" class="wide r">
          {t.importSize}
        </th>
      </tr>
    </thead>
  );
}

export function ReviewTable({ rows, tick, pair }: Actions & { rows: Row[] }) {
  return (
    <List list={useSlices('import', rows)} empty={t.nothingFound}>
      {(shown) => (
        <table class="video-table">
          <Head rows={rows} tick={tick} />
          <tbody>
            {shown.map((row) => (
              <VideoRow key={row.video.source} row={row} tick={tick} pair={pair} />
            ))}
          </tbody>
        </table>
      )}
    </List>
  );
}
