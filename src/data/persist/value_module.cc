#include "data/persist/value_module.h"

#include <fmt/core.h>

#include "data/encodings/figures.h"
#include "data/persist/module_reader.h"
#include "data/persist/rdb_shape.h"
#include "data/values/opaque_body.h"

namespace banyan::persist {

namespace {

using store::Entry;
using values::Type;

// Writes the elements that this piece has room for; the others are only counted.
class ModuleWriter final : public encodings::FigureWriter {
 public:
  ModuleWriter(std::string& out, Type type, Compression compression, ValueProgress& progress)
      : out_(out),
        compression_(compression),
        progress_(progress),
        is_module_(opaque_rdb_type(type) == RdbType::module_2) {}

  void begin(Type type, std::uint64_t version) {
    if (!is_due()) return;
    if (is_module_) append_length(out_, module_id(values::name_of(type), version));
    note(0);
  }
  void number(std::uint64_t value) override {
    if (!is_due()) return;
    append_opcode(kModuleUnsigned);
    append_length(out_, value);
    note(0);
  }
  void real(double value) override {
    if (!is_due()) return;
    append_opcode(kModuleDouble);
    append_double(out_, value);
    note(0);
  }
  void text(const std::function<std::string()>& make) override {
    if (is_due()) append_text(make());
  }
  void pages(std::size_t size, const AppendPage& append) override {
    const std::size_t count = (size + kPageBytes - 1) / kPageBytes;
    if (count == 1) {
      if (!is_due()) return;
      std::string page;
      append(page, 0);
      return append_text(page);
    }
    if (is_due()) {
      append_opcode(kModuleString);
      append_length(out_, size);
      note(0);
    }
    const std::uint64_t first = elements_;
    elements_ += count;
    while (progress_.next >= first && progress_.next < elements_ && !progress_.is_piece_over()) {
      const std::size_t before = out_.size();
      append(out_, progress_.next - first);
      note(out_.size() - before);
    }
  }
  void rows(std::size_t count, const std::function<std::size_t(std::size_t)>& write) override {
    const std::uint64_t first = elements_;
    elements_ += count;
    while (progress_.next >= first && progress_.next < elements_ && !progress_.is_piece_over()) {
      const std::size_t before = out_.size();
      is_in_row_ = true;
      const std::size_t work = write(progress_.next - first);
      is_in_row_ = false;
      note(out_.size() - before + work);
    }
  }
  std::shared_ptr<void>& notes() override { return progress_.notes; }
  // True if nothing is left to write.
  bool end() {
    if (!is_due()) return false;
    append_opcode(kModuleEnd);
    note(0);
    return true;
  }

 private:
  bool is_due() {
    return is_in_row_ || (elements_++ == progress_.next && !progress_.is_piece_over());
  }
  void append_opcode(std::uint64_t opcode) {
    if (is_module_) append_length(out_, opcode);
  }
  void append_text(Bytes text) {
    append_opcode(kModuleString);
    append_string(out_, text, compression_);
    note(text.size());
  }
  void note(std::size_t bytes) {
    if (is_in_row_) return;
    ++progress_.next;
    progress_.spend(bytes);
  }

  std::string& out_;
  Compression compression_;
  ValueProgress& progress_;
  const bool is_module_;
  std::uint64_t elements_ = 0;  // that were met
  bool is_in_row_ = false;      // which is one element
};

std::optional<Type> type_of_module(std::uint64_t id) {
  return values::find_opaque(
      [name = module_name(id)](const auto& its) { return name == its.name; });
}

template <class Handle>
class OperandLoader final : public ValueLoader {
 public:
  OperandLoader(Bytes key, std::uint64_t version, const HashSecret& secret)
      : key_(key), secret_(secret), figures_(Handle::kLoader(version)) {}

  Result<bool> step(RdbReader& reader) override {
    ModuleReader in(reader, secret_, parts_, opaque_rdb_type(Handle::kType) == RdbType::module_2);
    Result<bool> is_last = read(in);
    if (is_last || opaque_rdb_type(Handle::kType) != RdbType::module_2) return is_last;
    return std::unexpected(std::move(is_last).error().in(
        fmt::format("{} integrity check failed", name_of(Handle::kType))));
  }
  Entry* take() override {
    Entry* const entry = Entry::make_collection(key_, Handle::kType);
    Handle::assign(entry->body(), figures_->take());
    return entry;
  }
  std::size_t forget() override { return figures_->forget(); }

 private:
  Result<bool> read(ModuleReader& in) {
    if (has_all_figures_) {
      TRY_DO(in.end());
      return true;
    }
    TRY(has_all_figures_, figures_->step(in));
    return false;
  }

  const Bytes key_;
  const HashSecret secret_;
  StringParts parts_;
  const decltype(Handle::kLoader(0)) figures_;
  bool has_all_figures_ = false;
};

// Reads the name of the type, and leaves the rest to the loader of that type.
class ModuleLoader final : public ValueLoader {
 public:
  ModuleLoader(Bytes key, const HashSecret& secret) : key_(key), secret_(secret) {}

  Result<bool> step(RdbReader& reader) override {
    if (operands_ != nullptr) return operands_->step(reader);
    TRY(const std::uint64_t id, reader.length());
    const std::uint64_t version = module_version(id);
    const std::optional<Type> type = type_of_module(id);
    if (!type)
      return fail(Errc::corrupt,
                  fmt::format("The snapshot contains a value of the unsupported module type '{}'",
                              module_name(id)));
    return values::with_opaque(*type, [&]<class Handle>(Handle) -> Result<bool> {
      if (version > Handle::kNewestVersion)
        return reader.corrupt(
            fmt::format("{}: encoding version {} is too new", module_name(id), version));
      operands_ = std::make_unique<OperandLoader<Handle>>(key_, version, secret_);
      return false;
    });
  }
  Entry* take() override { return operands_->take(); }
  std::size_t forget() override { return operands_->forget(); }

 private:
  const Bytes key_;
  const HashSecret secret_;
  std::unique_ptr<ValueLoader> operands_;
};

}  // namespace

bool append_module_value(std::string& out, const Entry& entry, Compression compression,
                         ValueProgress& progress) {
  ModuleWriter writer(out, entry.type(), compression, progress);
  values::with_opaque(entry.type(), [&]<class Handle>(Handle) {
    const auto& value = Handle::of(entry.body());
    if constexpr (requires { value.saved_version(); })
      writer.begin(Handle::kType, value.saved_version());
    else
      writer.begin(Handle::kType, Handle::kVersion);
    save(writer, value);
  });
  return writer.end();
}

bool can_load_module(std::uint64_t id) {
  const std::optional<Type> type = type_of_module(id);
  return type && values::with_opaque(*type, [&]<class Handle>(Handle) {
           return module_version(id) <= Handle::kNewestVersion;
         });
}

std::optional<Type> opaque_type_of(RdbType type, Bytes payload) {
  if (type != RdbType::module_2)
    return values::find_opaque(
        [type](const auto& its) { return its.rdb_type != 0 && RdbType{its.rdb_type} == type; });
  const Result<std::uint64_t> id = RdbReader(payload).length();
  return id ? type_of_module(*id) : std::nullopt;
}

std::unique_ptr<ValueLoader> opaque_loader(RdbType type, Bytes key, const HashSecret& secret) {
  if (type == RdbType::module_2) return std::make_unique<ModuleLoader>(key, secret);
  const std::optional<Type> own = opaque_type_of(type, {});
  if (!own) return nullptr;
  return values::with_opaque(*own, [&]<class Handle>(Handle) -> std::unique_ptr<ValueLoader> {
    return std::make_unique<OperandLoader<Handle>>(key, Handle::kVersion, secret);
  });
}

}  // namespace banyan::persist
