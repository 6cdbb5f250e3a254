// ModuleReader: reads the operands that a module of Redis or Valkey has written into an RDB file.
//
// Threads   None.
// Failure   corrupt, or need_more.
#pragma once

#include <string>

#include "data/encodings/figures.h"
#include "data/persist/rdb_format.h"
#include "data/persist/string_parts.h"

namespace banyan::persist {

class ModuleReader final : public encodings::FigureReader {
 public:
  ModuleReader(RdbReader& reader, const HashSecret& secret) : reader_(reader), secret_(secret) {}
  // `parts` keeps the progress in a long text from one reader to the next.
  ModuleReader(RdbReader& reader, const HashSecret& secret, StringParts& parts,
               bool has_opcodes = true)
      : reader_(reader), secret_(secret), parts_(&parts), has_opcodes_(has_opcodes) {}

  Result<std::uint64_t> number() override {
    TRY_DO(expect(kModuleUnsigned));
    return reader_.length();
  }
  // Redis writes signed numbers with the opcode of unsigned ones, although they have their own.
  Result<std::int64_t> signed_number() override {
    TRY(const std::uint64_t opcode, has_opcodes_ ? reader_.length() : kModuleSigned);
    if (opcode != kModuleSigned && opcode != kModuleUnsigned)
      return corrupt("unexpected opcode in module data");
    TRY(const std::uint64_t bits, reader_.length());
    return static_cast<std::int64_t>(bits);
  }
  Result<double> real() override {
    TRY_DO(expect(kModuleDouble));
    return reader_.binary_double();
  }
  Result<Bytes> text() override {
    TRY_DO(expect(kModuleString));
    return reader_.string(scratch_);
  }
  Result<std::uint64_t> begin_parts() override {
    TRY_DO(expect(kModuleString));
    return parts_->begin(reader_);
  }
  Result<Bytes> next_part() override { return parts_->next(reader_); }
  HashSecret secret() const override { return secret_; }
  // Passes over the numbers that come before the next text.
  Result<> skip_to_text() {
    for (RdbReader ahead = reader_; ahead.length() == kModuleUnsigned; ahead = reader_)
      TRY_DO(number());
    return {};
  }
  Result<> end() { return expect(kModuleEnd); }
  std::unexpected<Error> corrupt(Bytes what) const override { return reader_.corrupt(what); }

 private:
  Result<> expect(std::uint64_t opcode) {
    if (!has_opcodes_) return {};
    TRY(const std::uint64_t found, reader_.length());
    if (found != opcode) return corrupt("unexpected opcode in module data");
    return {};
  }

  RdbReader& reader_;
  HashSecret secret_;
  StringParts* parts_ = nullptr;
  bool has_opcodes_ = true;
  std::string scratch_;
};

}  // namespace banyan::persist
