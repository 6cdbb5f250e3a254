#include "programs/dashboard/store/history_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "base/take_until.h"
#include "base/text_file.h"
#include "json/reader.h"

namespace banyan::dashboard {
namespace {

constexpr Bytes kHistoryHeading = "banyan-dashboard-history 1\n";

// A later version may have more measures, and an earlier one fewer.
History::Sample read_sample(const resp::Value& numbers) {
  History::Sample sample;
  sample.fill(std::numeric_limits<float>::quiet_NaN());
  for (std::size_t i = 0; i < sample.size() && i < numbers.items.size(); ++i) {
    const resp::Value& number = numbers.items[i];
    const bool is_integer = number.kind == resp::Value::Kind::integer;
    const double value = is_integer ? static_cast<double>(number.integer) : number.real;
    if ((is_integer || number.kind == resp::Value::Kind::real) && value >= 0 && value < 1e17)
      sample[i] = static_cast<float>(value);
  }
  return sample;
}

Result<> append_to(Files& files, const std::string& path, Bytes lines) {
  if (!files.exists(path)) return fail("the file has been removed");
  TRY(const std::unique_ptr<File> file, files.open_append(path));
  return file->write_all(lines);
}

}  // namespace

std::string write_history_rows(const History::Rows& rows) {
  const auto write_number = [](json::Writer& out, float number) { out.value(rounded(number)); };
  std::string lines;
  for (const auto& row : rows) {
    const auto write_nodes = [&](json::Writer& out) {
      out.begin_object();
      for (std::size_t i = 0; i < row->samples.size(); ++i)
        out.member((*row->names)[i], json::list(row->samples[i], write_number));
      out.end_object();
    };
    lines += json::write_object({{"step_ms", History::kTiers.at(row->tier).step},
                                 {"time", row->time},
                                 {"nodes", write_nodes}});
    lines += '\n';
  }
  return lines;
}

Result<History::Row> read_history_row(Bytes line) {
  constexpr UnixMs kTimeMax = UnixMs{1} << 52U;
  TRY(const resp::Value object, json::read_foreign(line));
  const UnixMs step = json::member(object, "step_ms").integer;
  const UnixMs time = json::member(object, "time").integer;
  const resp::Value& nodes = json::member(object, "nodes");
  const auto* const tier = std::ranges::find(History::kTiers, step, &History::Tier::step);
  if (tier == History::kTiers.end() || time <= 0 || time > kTimeMax || time % step != 0 ||
      nodes.kind != resp::Value::Kind::map)
    return fail("this is not a row of the history");
  History::Row row = {.tier = static_cast<std::size_t>(tier - History::kTiers.begin()),
                      .time = time};
  History::Names names;
  for (std::size_t i = 0; i < nodes.items.size(); i += 2) {
    if (!names.empty() && nodes.items[i].text <= names.back())
      return fail("the nodes are not sorted");
    names.push_back(nodes.items[i].text);
    row.samples.push_back(read_sample(nodes.items[i + 1]));
  }
  row.names = std::make_shared<const History::Names>(std::move(names));
  return row;
}

HistoryFile::HistoryFile(Env& env, std::string path, History& history, OnTrouble on_trouble)
    : env_(env), path_(std::move(path)), history_(history), on_trouble_(std::move(on_trouble)) {
  note(load());
}

Result<> HistoryFile::load() {
  Files& files = env_.files();
  TRY_IN(std::unique_ptr<File> lock, files.lock(path_ + ".lock"),
         "another dashboard is using this file, or it is not writable; choose another file with "
         "--history-file");
  std::string text;
  if (files.exists(path_)) {
    TRY(text, read_whole_file(files, path_));
  }
  if (!text.empty() && !text.starts_with(kHistoryHeading))
    return fail(
        "it is not a history file of this version; remove it, or choose another file with "
        "--history-file");
  lock_ = std::move(lock);
  must_rewrite_ = !text.ends_with('\n');  // it is new, or a crash has cut its last line
  Bytes rest = Bytes(text).substr(std::min(text.size(), kHistoryHeading.size()));
  for (; !rest.empty(); ++lines_)
    if (Result<History::Row> row = read_history_row(take_until(rest, '\n')))
      history_.add(*std::move(row));
  return {};
}

void HistoryFile::keep() {
  History::Rows rows = history_.take_new_rows();
  if (rows.empty() || lock_ == nullptr) return;
  if (is_writing_) {
    must_rewrite_ = true;
    return;
  }
  History::Rows all = history_.stored_rows();
  const bool rewrites = std::exchange(must_rewrite_, false) || lines_ > 2 * all.size();
  if (rewrites) rows = std::move(all);
  lines_ = (rewrites ? 0 : lines_) + rows.size();
  is_writing_ = true;
  const auto outcome = std::make_shared<Result<>>();
  env_.main_loop().offload(
      [outcome, rewrites, rows = std::move(rows), &files = env_.files(), path = path_] {
        const std::string lines = write_history_rows(rows);
        *outcome = rewrites ? write_whole_file(files, path, std::string(kHistoryHeading) + lines)
                            : append_to(files, path, lines);
      },
      [this, outcome] {
        is_writing_ = false;
        must_rewrite_ |= !*outcome;
        note(*outcome);
      });
}

void HistoryFile::note(const Result<>& outcome) {
  const std::string trouble =
      outcome ? ""
              : fmt::format("The charts will not survive a restart, because {} cannot be used: {}.",
                            path_, outcome.error().describe());
  if (std::exchange(trouble_, trouble) != trouble) on_trouble_(trouble);
}

}  // namespace banyan::dashboard
