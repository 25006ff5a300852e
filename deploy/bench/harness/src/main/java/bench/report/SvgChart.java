package bench.report;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.DoubleStream;

/**
 * A bar chart of throughput ratios. Bars start at 1 on a logarithmic axis, so a loss looks as large
 * as the same gain. The chart has its own background, because a page's theme can differ from the
 * color scheme that an image sees.
 */
final class SvgChart {
  private static final int WIDTH = 860;
  private static final int MARGIN = 20;
  private static final int PLOT_LEFT = 410;
  private static final int PLOT_WIDTH = 290;
  private static final int PLOT_TOP = 44;
  private static final int RATIO_RIGHT = 765;
  private static final int ROW_HEIGHT = 22;
  private static final int HEADING_HEIGHT = 30;
  private static final int DOUBLINGS_MAX = 5;

  private static final String STYLE =
      """
      <style>
        text { font-family: Helvetica, Arial, sans-serif; font-size: 13px; fill: #1f2328 }
        .bold { font-weight: bold } .muted { fill: #59636e }
        .page { fill: #ffffff } .grid { fill: #d1d9e0 } .ink { fill: #1f2328 }
        .ahead { fill: #4493f8 } .behind { fill: #e0823d }
        @media (prefers-color-scheme: dark) {
          text, .ink { fill: #f0f6fc } .muted { fill: #9198a1 }
          .page { fill: #0d1117 } .grid { fill: #3d444d }
        }
      </style>\
      """;

  private final List<String> lines = new ArrayList<>();

  // The ends of the axis, as powers of two.
  private final int lowest;
  private final int highest;

  private SvgChart(List<ChartRow> rows) {
    DoubleSummaryStatistics ratios =
        rows.stream()
            .map(ChartRow::ratio)
            .flatMapToDouble(ratio -> DoubleStream.of(ratio.min(), ratio.median(), ratio.max()))
            .summaryStatistics();
    lowest = Math.min(-1, (int) Math.floor(doublings(ratios.getMin())));
    highest = Math.max(1, (int) Math.ceil(doublings(ratios.getMax())));
  }

  static List<String> of(List<ChartRow> rows) {
    if (rows.isEmpty()) {
      throw new IllegalArgumentException("there are no ratios to chart");
    }
    Map<String, List<ChartRow>> groups =
        rows.stream().collect(groupingBy(ChartRow::heading, LinkedHashMap::new, toList()));
    int bottom = PLOT_TOP + groups.size() * HEADING_HEIGHT + rows.size() * ROW_HEIGHT;
    SvgChart chart = new SvgChart(rows);
    chart.addFrame(bottom + 40);
    chart.addAxis(bottom);
    chart.addGroups(groups);
    chart.lines.add("</svg>");
    return chart.lines;
  }

  private void addFrame(int height) {
    lines.add(
        String.format(
            Locale.ROOT,
            "<svg xmlns='http://www.w3.org/2000/svg' role='img' width='%1$d' height='%2$d' viewBox='0 0 %1$d %2$d'>",
            WIDTH,
            height));
    lines.add("<title>Ratios of throughput</title>");
    lines.add(STYLE);
    addBox("page", 0, WIDTH, 0, height);
    addText("bold", "start", MARGIN, PLOT_TOP - 12, "Relative throughput (higher is better)");
    addText("muted", "end", RATIO_RIGHT, PLOT_TOP - 12, "ratio");
    addText("muted", "end", WIDTH - MARGIN, PLOT_TOP - 12, "ops/s");
    addText(
        "muted",
        "start",
        MARGIN,
        height - 14,
        "Lines show the 95% confidence interval, or the range of a sustained load or of fewer than six runs.");
  }

  private void addAxis(int bottom) {
    for (int power = lowest; power <= highest; power++) {
      int x = position(Math.pow(2, power));
      addBox(power == 0 ? "muted" : "grid", x, x + 1, PLOT_TOP - 4, bottom - PLOT_TOP + 4);
      addText(
          "muted", "middle", x, PLOT_TOP - 12, (power < 0 ? "1/" : "") + (1 << Math.abs(power)));
    }
  }

  private void addGroups(Map<String, List<ChartRow>> groups) {
    int top = PLOT_TOP;
    for (Map.Entry<String, List<ChartRow>> group : groups.entrySet()) {
      top += HEADING_HEIGHT;
      addText("bold", "start", MARGIN, top - 7, group.getKey());
      for (ChartRow row : group.getValue()) {
        addRow(row, top);
        top += ROW_HEIGHT;
      }
    }
  }

  private void addRow(ChartRow row, int top) {
    Spread ratio = row.ratio();
    int baseline = top + 15;
    addText("plain", "start", MARGIN + 12, baseline, row.text());
    addBox(
        ratio.median() < 1 ? "behind" : "ahead",
        position(1),
        position(ratio.median()),
        top + 3,
        15);
    addBox("ink", position(ratio.min()), position(ratio.max()), top + 10, 1);
    addText(
        "bold", "end", RATIO_RIGHT, baseline, String.format(Locale.ROOT, "%.2f", ratio.median()));
    addText(
        "muted", "end", WIDTH - MARGIN, baseline, String.format(Locale.ROOT, "%,.0f", row.rate()));
  }

  private int position(double ratio) {
    return PLOT_LEFT
        + (int) Math.round(PLOT_WIDTH * (doublings(ratio) - lowest) / (highest - lowest));
  }

  private static double doublings(double ratio) {
    return Math.max(-DOUBLINGS_MAX, Math.min(DOUBLINGS_MAX, Math.log(ratio) / Math.log(2)));
  }

  private void addBox(String style, int from, int to, int top, int height) {
    lines.add(
        String.format(
            Locale.ROOT,
            "<rect class='%s' x='%d' y='%d' width='%d' height='%d'/>",
            style,
            Math.min(from, to),
            top,
            Math.abs(to - from),
            height));
  }

  private void addText(String style, String anchor, int x, int y, String text) {
    String escaped = text.replace("&", "&amp;").replace("<", "&lt;");
    lines.add(
        String.format(
            Locale.ROOT,
            "<text class='%s' text-anchor='%s' x='%d' y='%d'>%s</text>",
            style,
            anchor,
            x,
            y,
            escaped));
  }
}
