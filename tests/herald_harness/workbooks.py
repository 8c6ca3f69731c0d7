"""Builds small xlsx and ods workbooks."""

import io
import zipfile


def archive(files: dict[str, str]) -> bytes:
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w", zipfile.ZIP_DEFLATED) as output:
        for name, text in files.items():
            output.writestr(name, text)
    return content.getvalue()


def xlsx(rows: str, strings: str = "", more: str = "") -> bytes:
    """The rows are on the second of three sheets. The first sheet is hidden."""
    return archive({
        "xl/workbook.xml": '<workbook xmlns:r="r"><sheets><sheet state="hidden" r:id="a"/><sheet r:id="b"/><sheet r:id="c"/>'
                           f"</sheets>{more}</workbook>",
        "xl/_rels/workbook.xml.rels": '<Relationships><Relationship Id="a" Target="worksheets/sheet1.xml"/>'
                                      '<Relationship Id="b" Target="worksheets/users.xml"/></Relationships>',
        "xl/styles.xml": '<styleSheet><numFmts><numFmt numFmtId="164" formatCode="00000"/></numFmts>'
                         '<cellStyleXfs><xf numFmtId="0"/></cellStyleXfs>'
                         '<cellXfs><xf numFmtId="0"/><xf numFmtId="14"/><xf numFmtId="164"/></cellXfs></styleSheet>',
        "xl/sharedStrings.xml": f"<sst>{strings}</sst>",
        "xl/worksheets/users.xml": f"<worksheet><sheetData>{rows}</sheetData></worksheet>",
    })


def inline(*texts: str) -> str:
    return "".join(f'<c t="inlineStr"><is><t>{text}</t></is></c>' for text in texts)


def ods(rows: str, prolog: str = "") -> bytes:
    return archive({"content.xml": f'{prolog}<o:document-content xmlns:o="o" xmlns:t="t" xmlns:x="x"><o:body><o:spreadsheet>'
                                   f"<t:table>{rows}</t:table></o:spreadsheet></o:body></o:document-content>"})


def paragraphs(*texts: str) -> str:
    return "".join(f"<t:table-cell><x:p>{text}</x:p></t:table-cell>" for text in texts)
