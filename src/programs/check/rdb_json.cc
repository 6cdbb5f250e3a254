#include "programs/check/rdb_json.h"

#include "changes/key_json.h"
#include "data/persist/rdb_loader.h"
#include "json/writer.h"
#include "programs/check/file_parts.h"

namespace banyan::check {
namespace {

class Printer final : public persist::RdbSink {
 public:
  explicit Printer(const Console& console) : console_(console) { out_.begin_array(); }

  Result<> on_aux(Bytes, Bytes) override { return {}; }
  Result<> on_select(std::uint64_t db) override {
    db_ = db;
    return {};
  }
  Result<> on_resize(std::uint64_t, std::uint64_t) override { return {}; }
  Result<> on_key(const persist::RdbKey& key) override {
    TRY(const persist::OwnedEntry entry, changes::load_entry(key));
    if (entry == nullptr) return {};
    changes::write_key(out_, {}, db_, key, *entry);
    flush();
    return {};
  }
  Result<> on_function(Bytes code) override {
    out_.object({{"type", "library"}, {"value", json::bytes(code)}});
    flush();
    return {};
  }
  Result<> on_module(Bytes) override { return {}; }
  Result<> on_end() override {
    out_.end_array();
    text_ += '\n';
    flush();
    return {};
  }

  // Leaves the array open, so that nobody takes the output for the whole file.
  void abandon() { out_.abandon(); }

 private:
  void flush() {
    console_.print(text_);
    text_.clear();
  }

  const Console& console_;
  std::uint64_t db_ = 0;
  std::string text_;  // what is not printed yet
  json::Writer out_{text_, json::Layout::lines};
};

Result<> print_file(const Console& console, const std::string& path, Printer& printer) {
  persist::RdbLoader loader(printer, {});
  TRY_DO(read_pieces(console.files, path, 0, [&](Bytes piece) -> Result<bool> {
    TRY(const auto progress, loader.feed(piece));
    return !progress.done;
  }));
  return loader.finish();
}

}  // namespace

Result<> print_rdb_as_json(const Console& console, const std::string& path) {
  Printer printer(console);
  Result<> printed = print_file(console, path, printer);
  if (!printed) printer.abandon();
  return printed;
}

}  // namespace banyan::check
