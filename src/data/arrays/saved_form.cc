// Saves and loads arrays, and writes them as JSON.
#include <cmath>
#include <utility>

#include "data/arrays/walk.h"
#include "json/writer.h"

namespace banyan::arrays {
namespace {

enum class SavedKind : std::uint8_t { text, integer, real, short_text };

// A double is written as text, because Redis would print a few of them with other digits. It
// converts the text to a double itself where that changes nothing.
void save_cell(encodings::FigureWriter& out, Cell cell) {
  if (cell.kind() == Cell::Kind::integer) {
    out.number(std::to_underlying(SavedKind::integer));
    return out.real(std::bit_cast<double>(cell.integer()));  // any eight bytes
  }
  const bool is_short = cell.kind() == Cell::Kind::short_text;
  out.number(std::to_underlying(is_short ? SavedKind::short_text : SavedKind::text));
  out.text([cell] {
    CellText room;
    return std::string(cell.text(room));
  });
}

// Each value passes through Cell::of(), so the saved form does not depend on the loaded one.
Result<Cell> load_cell(encodings::FigureReader& in) {
  TRY(const std::uint64_t number, in.number());
  if (number > std::to_underlying(SavedKind::short_text))
    return in.corrupt("an element of an array has an unknown kind");
  const auto kind = static_cast<SavedKind>(number);
  if (kind == SavedKind::text || kind == SavedKind::short_text) {
    TRY(const Bytes text, in.text());
    if (kind == SavedKind::short_text && text.size() > Cell::kShortTextMax)
      return in.corrupt("a short text in an array is too long");
    return Cell::of(text);
  }
  TRY(const double bytes, in.real());
  if (kind == SavedKind::integer) return Cell::of(std::bit_cast<std::int64_t>(bytes));
  if (!std::isfinite(bytes)) return in.corrupt("a number in an array is not finite");
  CellText room;
  return Cell::of(text_of_real(bytes, room));
}

class ArrayLoader final : public encodings::FigureLoader<Array> {
 public:
  Result<bool> step(encodings::FigureReader& in) override {
    if (left_ == 0) {
      TRY_DO(read_header(in));
      return false;
    }
    TRY(const Index index, read_index(in));
    TRY(const Cell cell, load_cell(in));
    array_.set(index, cell);
    return --left_ == 0;
  }
  Array take() override { return std::move(array_); }
  std::size_t forget() override { return Array(std::move(array_)).memory_bytes(); }

 private:
  static Result<Index> read_index(encodings::FigureReader& in) {
    TRY(const Index index, in.number());
    if (index > kIndexMax) return in.corrupt("an index of an array is out of range");
    return index;
  }

  Result<> read_header(encodings::FigureReader& in) {
    TRY(const std::uint64_t count, in.number());
    if (count == 0) return in.corrupt("an array is empty");
    TRY(const std::uint64_t has_cursor, in.number());
    if (has_cursor > 1) return in.corrupt("the cursor of an array has an unknown form");
    if (has_cursor == 1) {
      TRY(const Index inserted, read_index(in));
      array_.seek(inserted + 1);
    }
    left_ = count;
    return {};
  }

  std::uint64_t left_ = 0;
  Array array_;
};

}  // namespace

void save(encodings::FigureWriter& out, const Array& array) {
  constexpr std::size_t kWorkOfFinding = 16;
  out.number(array.size());
  out.number(array.cursor() == 0 ? 0 : 1);
  if (array.cursor() != 0) out.number(array.cursor() - 1);
  if (out.notes() == nullptr) out.notes() = std::make_shared<Index>(0);
  Index& next = *static_cast<Index*>(out.notes().get());
  out.rows(array.size(), [&](std::size_t) {
    const Element element = *find_first(array, {next, kIndexMax});
    out.number(element.index);
    save_cell(out, element.cell);
    next = element.index + 1;
    return kWorkOfFinding;
  });
}

encodings::LoaderOf<Array> array_loader(std::uint64_t /*version*/) {
  return std::make_unique<ArrayLoader>();
}

// The indices are strings, because many readers of JSON round numbers above 2^53.
void Array::write_json(json::Writer& out) const {
  const auto write_elements = [this](json::Writer& to) {
    to.begin_array();
    walk(*this, {}, [&to](Index index, Cell cell) {
      CellText room;
      to.array({std::to_string(index), json::bytes(cell.text(room))});
      return true;
    });
    to.end_array();
  };
  out.object({{"cursor", std::to_string(cursor_)}, {"elements", write_elements}});
}

}  // namespace banyan::arrays
