#include "programs/check/rdb_json.h"

#include <fmt/core.h>

#include "changes/key_json.h"
#include "data/persist/rdb_loader.h"
#include "programs/check/file_parts.h"

namespace banyan::check {
namespace {

class Printer final : public persist::RdbSink {
 public:
  explicit Printer(const Console& console) : console_(console) {}

  Result<> on_aux(Bytes, Bytes) override { return {}; }
  Result<> on_select(std::uint64_t db) override {
    db_ = db;
    return {};
  }
  Result<> on_resize(std::uint64_t, std::uint64_t) override { return {}; }
  Result<> on_key(const persist::RdbKey& key) override {
    TRY(const std::string line, changes::json_key(db_, key));
    if (!line.empty()) print(line);
    return {};
  }
  Result<> on_function(Bytes code) override {
    print(fmt::format("{{\"type\":\"library\",\"value\":{}}}", changes::json_text(code)));
    return {};
  }
  Result<> on_module(Bytes) override { return {}; }
  Result<> on_end() override {
    console_.print(is_first_ ? "[]\n" : "\n]\n");
    return {};
  }

 private:
  void print(const std::string& item) {
    console_.print((is_first_ ? "[\n" : ",\n") + item);
    is_first_ = false;
  }

  const Console& console_;
  std::uint64_t db_ = 0;
  bool is_first_ = true;
};

}  // namespace

Result<> print_rdb_as_json(const Console& console, const std::string& path) {
  Printer printer(console);
  persist::RdbLoader loader(printer, {});
  TRY_DO(read_pieces(console.files, path, 0, [&](Bytes piece) -> Result<bool> {
    TRY(const auto progress, loader.feed(piece));
    return !progress.done;
  }));
  return loader.finish();
}

}  // namespace banyan::check
