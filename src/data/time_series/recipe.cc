#include "data/time_series/recipe.h"

#include "base/check.h"
#include "data/time_series/saved_form.h"

namespace banyan::time_series {
namespace {

// A number has eight bytes, and a text follows its length.
class PieceWriter final : public encodings::FigureWriter {
 public:
  void number(std::uint64_t value) override {
    bytes.append(reinterpret_cast<const char*>(&value), sizeof value);
  }
  void real(double value) override { number(std::bit_cast<std::uint64_t>(value)); }
  void text(const std::function<std::string()>& make) override {
    const std::string it = make();
    number(it.size());
    bytes += it;
  }
  // The parts of a series use none of these three.
  void pages(std::size_t, const AppendPage&) override { CHECK(false); }
  void rows(std::size_t, const std::function<std::size_t(std::size_t)>&) override { CHECK(false); }
  std::shared_ptr<void>& notes() override { return notes_; }

  std::string bytes;

 private:
  std::shared_ptr<void> notes_;
};

class PieceReader final : public encodings::FigureReader {
 public:
  explicit PieceReader(Bytes piece) : rest_(piece) {}

  Result<std::uint64_t> number() override {
    TRY(const Bytes bytes, take(sizeof(std::uint64_t)));
    return load<std::uint64_t>(bytes.data());
  }
  Result<double> real() override {
    TRY(const std::uint64_t bits, number());
    return std::bit_cast<double>(bits);
  }
  Result<Bytes> text() override {
    TRY(const std::uint64_t size, number());
    return take(size);
  }
  std::unexpected<Error> corrupt(Bytes what) const override {
    return fail("TSDB: the piece is damaged: " + std::string(what));
  }
  // The parts of a series use none of these four.
  Result<std::int64_t> signed_number() override { return corrupt("unexpected figure"); }
  Result<std::uint64_t> begin_parts() override { return corrupt("unexpected figure"); }
  Result<Bytes> next_part() override { return corrupt("unexpected figure"); }
  HashSecret secret() const override { return {}; }

 private:
  Result<Bytes> take(std::size_t size) {
    if (size > rest_.size()) return corrupt("it ends too soon");
    return std::exchange(rest_, rest_.substr(size)).substr(0, size);
  }

  Bytes rest_;
};

}  // namespace

bool is_divided(const Series& series, const encodings::Division& division) {
  return division.is_for_banyan && series.samples().memory_bytes() >= division.bytes_min;
}

bool write_recipe(encodings::RecipeWriter& out, const Series& series) {
  const Samples& samples = series.samples();
  std::size_t& written = out.notes<std::size_t>();
  for (; written <= samples.chunk_count() && out.work_left() > 0; ++written) {
    PieceWriter piece;
    written == 0 ? save_head(piece, series, kSavedVersionMax)
                 : save_chunk(piece, samples.chunk(written - 1), series.options);
    out.command("TS._PIECE", {written == 0 ? "HEAD" : "CHUNK", piece.bytes});
  }
  return written > samples.chunk_count();
}

Result<Series> series_from_piece(Bytes head) {
  PieceReader in(head);
  return load_head(in, kSavedVersionMax);
}

Result<> append_piece(Series& series, Bytes chunk) {
  PieceReader in(chunk);
  return load_chunk(in, series);
}

}  // namespace banyan::time_series
