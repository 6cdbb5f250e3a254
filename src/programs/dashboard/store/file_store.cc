#include "programs/dashboard/store/file_store.h"

#include <fmt/format.h>

#include "base/check.h"
#include "base/text_file.h"
#include "json/reader.h"

namespace banyan::dashboard {
namespace {

constexpr Bytes kFirstLine = "banyan-dashboard 1", kLastLine = "end";

}  // namespace

void make_changes(const std::vector<Store::Change>& changes, Records& records) {
  for (const Store::Change& change : changes) {
    if (change.record) {
      // The file has one line for each record, and a blank ends its name.
      DCHECK(change.name.find_first_of(" \n") == std::string::npos &&
             !change.record->contains('\n'));
      records[change.name] = *change.record;
    } else {
      records.erase(change.name);
    }
  }
}

std::string write_records(const Records& records) {
  std::string text = fmt::format("{}\n", kFirstLine);
  for (const auto& [name, record] : records) text += fmt::format("{} {}\n", name, record);
  return text + fmt::format("{}\n", kLastLine);
}

Result<Records> read_records(Bytes text) {
  Records records;
  bool is_whole = false;
  for (int number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const Bytes line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    const std::size_t blank = std::min(line.find(' '), line.size());
    if (number == 1 ? line != kFirstLine : is_whole)
      return fail(
          fmt::format("line {} is unexpected; the data was not written by banyan-dashboard, or was "
                      "written by a later version",
                      number));
    is_whole = line == kLastLine;
    if (number == 1 || is_whole) continue;
    const Bytes record = line.substr(std::min(blank + 1, line.size()));
    if (const auto value = json::read(record); !value)
      return fail(fmt::format("line {} is damaged: {}", number, value.error().describe()));
    records[std::string(line.substr(0, blank))] = record;
  }
  if (!is_whole) return fail("the data is truncated: the last line is missing");
  return records;
}

Result<std::unique_ptr<FileStore>> FileStore::open(Env& env, const std::string& path) {
  std::unique_ptr<FileStore> store(new FileStore(env, path));
  TRY_IN(store->lock_, env.files().lock(path + ".lock"),
         "another dashboard is using this file, or it is not writable; choose another file with "
         "--store");
  if (!env.files().exists(path)) return store;
  TRY(const std::string text, read_text_file(env.files(), path));
  TRY(store->records_, read_records(text));
  *store->written_ = store->records_;
  return store;
}

void FileStore::write(std::vector<Change> changes, OnDone on_done) {
  struct Write {
    std::vector<Change> changes;
    Result<> done;
  };
  const auto its = std::make_shared<Write>(std::move(changes));
  env_.main_loop().offload(
      [its, &files = env_.files(), path = path_, written = written_] {
        Records next = *written;
        make_changes(its->changes, next);
        its->done = write_whole_file(files, path, write_records(next));
        if (its->done) *written = std::move(next);
      },
      [this, its, on_done = std::move(on_done)]() mutable {
        if (its->done) make_changes(its->changes, records_);
        trouble_ = its->done ? "" : its->done.error().describe();
        on_done(std::move(its->done));
      });
}

}  // namespace banyan::dashboard
